package commitlab;

import com.google.gson.JsonObject;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.rocketmq.common.ServiceThread;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageExtBatch;
import org.apache.rocketmq.store.CommitLog;
import org.apache.rocketmq.store.CommitLogDispatcher;
import org.apache.rocketmq.store.DefaultMessageStore;
import org.apache.rocketmq.store.MappedFileQueue;
import org.apache.rocketmq.store.MessageArrivingListener;
import org.apache.rocketmq.store.PutMessageResult;
import org.apache.rocketmq.store.config.MessageStoreConfig;

/**
 * A RocketMQ store configured from a plan. It uses reflection for three things that the store's API
 * does not offer: stopping the dispatch thread, listing the commit log files, and checking whether
 * the next file is allocated.
 */
final class BenchStore {
    private static final int FIRST_PUTS = 12;
    private static final MessageArrivingListener NO_LISTENER = (topic, queue, offset, tags, time, map, properties) -> { };

    final DefaultMessageStore store;
    private final boolean dispatches;
    private final Object dispatcher; // the store's reput service

    private BenchStore(DefaultMessageStore store, boolean dispatches) throws ReflectiveOperationException {
        this.store = store;
        this.dispatches = dispatches;
        dispatcher = field(DefaultMessageStore.class, "reputMessageService").get(store);
    }

    /**
     * Opens and starts the store in dir. A positive fileBytes overrides the commit log file size.
     */
    static BenchStore open(BenchPlan plan, Path dir, int fileBytes) throws Exception {
        return load(plan, dir, fileBytes).start();
    }

    /** Starts the store. The observers see each message after the consume queue and the index. */
    BenchStore start(CommitLogDispatcher... observers) throws Exception {
        store.getDispatcherList().addAll(List.of(observers));
        store.start();
        if (!dispatches) {
            ((ServiceThread) dispatcher).shutdown();
        }
        return this;
    }

    /** Opens the store in dir without starting it. */
    static BenchStore load(BenchPlan plan, Path dir, int fileBytes) throws Exception {
        return load(plan, dir, fileBytes, NO_LISTENER);
    }

    /** Opens the store in dir without starting it. It reports each visible message to arrivals. */
    static BenchStore load(BenchPlan plan, Path dir, int fileBytes, MessageArrivingListener arrivals) throws Exception {
        MessageStoreConfig config = BenchSettings.of(plan, dir);
        if (fileBytes > 0) {
            config.setMappedFileSizeCommitLog(fileBytes);
        }
        DefaultMessageStore store = Generation.open(config, arrivals);
        if (!store.load()) {
            throw new IllegalStateException("the store in " + dir + " failed to load");
        }
        return new BenchStore(store, plan.dispatches());
    }

    static Field field(Class<?> of, String name) throws ReflectiveOperationException {
        Field f = of.getDeclaredField(name);
        f.setAccessible(true);
        return f;
    }

    /** Returns the files of the commit log. */
    MappedFileQueue log() throws ReflectiveOperationException {
        return (MappedFileQueue) field(CommitLog.class, "mappedFileQueue").get(store.getCommitLog());
    }

    /** Puts a message or a batch. */
    PutMessageResult tryPut(MessageExt message) {
        return message instanceof MessageExtBatch batch ? store.putMessages(batch) : Generation.put(store, message);
    }

    /** Puts a message. Throws IllegalStateException unless the store reports success. */
    PutMessageResult put(MessageExt message) {
        PutMessageResult r = tryPut(message);
        if (!r.isOk()) {
            throw new IllegalStateException("put: " + r.getPutMessageStatus());
        }
        return r;
    }

    /** A put that may fail because the store's first file is not ready yet. */
    interface FirstPut {
        void put() throws BenchScenario.End;
    }

    /**
     * Retries a put until the store has created its first file. The store waits only five seconds
     * for a new file, and warming up a 1 GiB file can take longer.
     */
    void awaitWritable(FirstPut first) throws BenchScenario.End {
        for (int tries = 1;; tries++) {
            try {
                first.put();
                return;
            } catch (IllegalStateException e) {
                if (tries == FIRST_PUTS) {
                    throw e;
                }
            }
        }
    }

    /** Waits until the next commit log file is allocated, and warmed up if that is enabled. */
    void awaitPrepared() throws Exception {
        Object allocator = store.getAllocateMappedFileService();
        Map<?, ?> requests = (Map<?, ?>) field(allocator.getClass(), "requestTable").get(allocator);
        for (boolean ready = false; !ready; Thread.sleep(1)) {
            ready = !requests.isEmpty();
            for (Object request : requests.values()) {
                ready &= field(request.getClass(), "mappedFile").get(request) != null;
            }
        }
    }

    /** Waits until all messages have been dispatched. */
    void awaitDispatched() throws InterruptedException {
        while (store.dispatchBehindBytes() > 0) {
            Thread.sleep(1);
        }
    }

    JsonObject counters() {
        JsonObject log = new JsonObject();
        log.addProperty("minOffset", store.getMinPhyOffset());
        log.addProperty("appendedOffset", store.getMaxPhyOffset());
        JsonObject jvm = new JsonObject();
        long collections = 0;
        long milliseconds = 0;
        for (GarbageCollectorMXBean gc : ManagementFactory.getGarbageCollectorMXBeans()) {
            collections += gc.getCollectionCount();
            milliseconds += gc.getCollectionTime();
        }
        jvm.addProperty("collections", collections);
        jvm.addProperty("collectionMs", milliseconds);
        jvm.addProperty("compilationMs", ManagementFactory.getCompilationMXBean().getTotalCompilationTime());
        jvm.addProperty("heapUsedBytes", Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory());
        JsonObject all = new JsonObject();
        all.add("commitLog", log);
        if (dispatches) {
            all.addProperty("dispatchBehindBytes", store.dispatchBehindBytes());
        }
        all.add("jvm", jvm);
        return all;
    }

    void close() throws Exception {
        if (!dispatches) {
            // Skip the backlog, or shutdown would wait five seconds for the stopped dispatch
            // thread.
            Method skip = dispatcher.getClass().getDeclaredMethod("setReputFromOffset", long.class);
            skip.setAccessible(true);
            skip.invoke(dispatcher, store.getMaxPhyOffset());
        }
        store.shutdown();
    }
}
