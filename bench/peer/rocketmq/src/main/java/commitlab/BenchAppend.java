package commitlab;

import com.google.gson.JsonObject;
import java.nio.file.Path;
import java.util.Arrays;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.store.AppendMessageResult;

/** The scenarios append and append_sync, and the base class of the other scenarios that write. */
class BenchAppend implements BenchScenario {
    private static final long READABLE_WITHIN_MS = 5_000;

    private final BenchPlan plan;
    private final Path dir;
    private final int fileBytes;
    private final Writer[] writers;
    BenchStore store;

    /** The state of one worker. */
    private static final class Writer {
        final BenchMessages.Generator generator;
        final BenchSample sample = new BenchSample();
        MessageExt next; // the next message to put; null until prepare
        long acknowledged;
        boolean full; // the log has reached maxBytes

        Writer(BenchMessages.Generator generator) {
            this.generator = generator;
        }
    }

    BenchAppend(BenchPlan plan, Path dir, int fileBytes) {
        this.plan = plan;
        this.dir = dir;
        this.fileBytes = fileBytes;
        BenchMessages workload = new BenchMessages(plan.workload, false);
        writers = new Writer[plan.workers];
        for (int id = 0; id < writers.length; id++) {
            writers[id] = new Writer(workload.generator(id));
        }
    }

    /** Puts one message to create the first file, and waits until the next file is allocated. */
    @Override
    public void setUp() throws Exception {
        store = open(plan, dir, fileBytes);
        store.awaitWritable(() -> put(writers[0]));
        store.awaitPrepared();
    }

    /** Generates the worker's next message, so that generating it is not measured. */
    @Override
    public void prepare(BenchWorker w) {
        Writer writer = writers[w.id];
        if (writer.next == null) {
            writer.next = writer.generator.next();
        }
    }

    @Override
    public void op(BenchWorker w) throws Exception {
        w.offset = put(writers[w.id]).getWroteOffset();
    }

    BenchStore open(BenchPlan plan, Path dir, int fileBytes) throws Exception {
        return BenchStore.open(plan, dir, fileBytes);
    }

    final AppendMessageResult put(int worker) throws End {
        return put(writers[worker]);
    }

    private AppendMessageResult put(Writer w) throws End {
        if (w.full && endsWhenFull()) {
            throw new End("the log has reached maxBytes");
        }
        MessageExt message = w.next == null ? w.generator.next() : w.next;
        w.next = null;
        long sequence = w.generator.sequence() - 1;
        AppendMessageResult r = store.put(message).getAppendMessageResult();
        w.acknowledged++;
        w.sample.offer(sequence, r.getWroteOffset(), r.getLogicsOffset());
        w.full = r.getWroteOffset() + r.getWroteBytes() >= plan.maxBytes;
        return r;
    }

    /** Returns whether the run ends when the log reaches maxBytes. */
    boolean endsWhenFull() {
        return true;
    }

    @Override
    public void verify() throws Exception {
        for (Writer w : writers) {
            for (long[] p : w.sample.kept()) {
                if (p[1] < store.store.getMinPhyOffset()) {
                    continue; // already deleted
                }
                MessageExt got = read(p[1]);
                String difference = w.generator.difference(p[0], got);
                if (difference == null && got.getQueueOffset() != p[2]) {
                    difference = "queue offset is " + got.getQueueOffset() + ", want " + p[2];
                }
                if (difference != null) {
                    throw new IllegalStateException("verify at offset " + p[1] + ": " + difference);
                }
            }
        }
    }

    /**
     * Reads a message, retrying because with the transient pool it is readable only after a commit.
     */
    private MessageExt read(long offset) throws InterruptedException {
        for (long waited = 0;; waited++) {
            MessageExt got = store.store.lookMessageByOffset(offset);
            if (got != null || waited == READABLE_WITHIN_MS) {
                return got;
            }
            Thread.sleep(1);
        }
    }

    @Override
    public JsonObject counters() {
        return store.counters();
    }

    @Override
    public long acknowledged() {
        return Arrays.stream(writers).mapToLong(w -> w.acknowledged).sum();
    }

    @Override
    public long stored() {
        return store.store.getMaxPhyOffset();
    }

    @Override
    public long held() {
        return stored() - store.store.getMinPhyOffset();
    }

    @Override
    public void close() throws Exception {
        store.close();
    }
}
