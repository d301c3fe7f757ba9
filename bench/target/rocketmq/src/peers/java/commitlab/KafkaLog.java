package commitlab;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.util.KafkaScheduler;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

/**
 * Kafka's log with its defaults, one partition for each queue. It includes two tasks of Kafka's
 * clients: building batches, and checking their CRCs after reading.
 */
final class KafkaLog implements PeerLog {
    private static final int FETCH_BYTES = 1 << 20; // the default of max.partition.fetch.bytes
    private static final ByteBuffer FETCHED = ByteBuffer.allocateDirect(FETCH_BYTES);
    private static final long FLUSH_BYTES = 1 << 20; // for each partition

    // These recover and sync the partitions. They outnumber the CPUs, because they wait for the disk.
    private static final ExecutorService THREADS = Executors.newFixedThreadPool(10);
    private static final ExecutorService FLUSHER = Executors.newSingleThreadExecutor();

    // The defaults of a broker. No job lasts long enough to reach them.
    private static final int TRANSACTION_TIMEOUT_MS = 900_000;
    private static final int PRODUCER_EXPIRY_MS = 86_400_000;
    private static final int PRODUCER_CHECK_MS = 600_000;

    private final KafkaScheduler scheduler = new KafkaScheduler(1);
    private final BrokerTopicStats stats = new BrokerTopicStats();
    private final UnifiedLog[] partitions;
    private final KafkaProducer producer;
    private long unflushedBytes;
    private Future<?> backgroundFlush = CompletableFuture.completedFuture(null);

    KafkaLog(String dir, Load load) throws Exception {
        producer = new KafkaProducer(load, this::write);
        scheduler.startup();
        // A broker would pass the recovery point that it has saved. Kafka checks the whole segment
        // with that point, so 0 is equivalent while a partition has only one segment, of 1 GiB.
        long startOffset = 0, recoveryPoint = 0;
        boolean closedCleanly = false;
        LogConfig config = new LogConfig(Map.of());
        partitions = new UnifiedLog[load.queues()];
        forEachQueue(queue -> {
            partitions[queue] = UnifiedLog.create(
                    new File(dir, Load.topic(queue) + "-" + queue % Load.QUEUES_PER_TOPIC), config,
                    startOffset, recoveryPoint, scheduler, stats, Time.SYSTEM, TRANSACTION_TIMEOUT_MS,
                    new ProducerStateManagerConfig(PRODUCER_EXPIRY_MS, false), PRODUCER_CHECK_MS,
                    new LogDirFailureChannel(1), closedCleanly, Optional.empty());
            if (partitions[queue].logEndOffset() == 0) {
                partitions[queue].assignEpochStartOffset(0, 0); // or else the first append would sync this
            }
        });
    }

    private interface QueueTask {
        void run(int queue) throws Exception;
    }

    private void forEachQueue(QueueTask task) throws Exception {
        List<Callable<Void>> calls = new ArrayList<>();
        for (int q = 0; q < partitions.length; q++) {
            int queue = q;
            calls.add(() -> {
                task.run(queue);
                return null;
            });
        }
        for (Future<Void> call : THREADS.invokeAll(calls)) {
            call.get();
        }
    }

    @Override
    public void append(int queue, int first) {
        producer.send(queue, first);
    }

    /** Appends a batch. It also keeps the disk busy, which would otherwise be idle until the last flush. */
    private void write(MemoryRecords batch, int queue) {
        UnifiedLog partition = partitions[queue];
        try {
            partition.appendAsLeader(batch, 0);
            partition.maybeIncrementHighWatermark(partition.logEndOffsetMetadata());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        unflushedBytes += batch.sizeInBytes();
        if (unflushedBytes >= FLUSH_BYTES * partitions.length && backgroundFlush.isDone()) {
            unflushedBytes = 0;
            backgroundFlush = FLUSHER.submit(this::syncMessages);
        }
    }

    @Override
    public void drain() throws Exception {
        producer.drain();
    }

    @Override
    public void flush() throws Exception {
        syncMessages();
        backgroundFlush.get();
    }

    /** Syncs no index, because recovery rebuilds them. */
    private Void syncMessages() throws Exception {
        forEachQueue(queue -> {
            for (var segment : partitions[queue].logSegments()) {
                segment.log().flush();
            }
        });
        return null;
    }

    @Override
    public long read(int queue, long offset, Consumer<ByteBuffer> handler) throws Exception {
        var fetched = partitions[queue].read(offset, FETCH_BYTES, FetchIsolation.LOG_END, true);
        if (!(fetched.records instanceof FileRecords slice)) { // empty
            return offset;
        }
        slice.readInto(FETCHED.clear().limit(slice.sizeInBytes()), 0);
        long next = offset;
        for (var batch : MemoryRecords.readableRecords(FETCHED).batches()) {
            batch.ensureValid();
            for (var record : batch) {
                handler.accept(record.value());
                next = record.offset() + 1;
            }
        }
        return next;
    }

    @Override
    public void close() throws Exception {
        for (UnifiedLog partition : partitions) {
            partition.close();
        }
        scheduler.shutdown();
        stats.close();
    }
}
