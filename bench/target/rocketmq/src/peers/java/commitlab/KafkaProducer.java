package commitlab;

import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.function.ObjIntConsumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;

/**
 * Does the least that Kafka's producer must do. It collects the messages of each partition into
 * batches, and hands the full ones to another thread, which stands for the broker.
 */
final class KafkaProducer {
    private static final int BATCH_BYTES = 100_000; // a batch.size for throughput
    private static final int BUFFER_MEMORY = 32 << 20; // the default of buffer.memory
    private static final int RECORD_OVERHEAD = 128; // more than the headers of a record and its batch
    private static final ExecutorService BROKER = Executors.newSingleThreadExecutor();

    private final Load load;
    private final ObjIntConsumer<MemoryRecords> broker;
    private final int batchBytes;
    private final MemoryRecordsBuilder[] openBatches; // by queue; null if no message waits
    private final Queue<ByteBuffer> freeBuffers = new ConcurrentLinkedQueue<>();
    private final Semaphore inFlight = new Semaphore(64);
    private final ByteBuffer key = ByteBuffer.allocate(16);
    private final ByteBuffer body;

    KafkaProducer(Load load, ObjIntConsumer<MemoryRecords> broker) {
        this.load = load;
        this.broker = broker;
        batchBytes = Math.min(BATCH_BYTES, BUFFER_MEMORY / load.queues());
        openBatches = new MemoryRecordsBuilder[load.queues()];
        body = ByteBuffer.wrap(load.newBody());
    }

    /** Adds the messages of one call, starting with the message number first. */
    void send(int queue, int first) {
        if (openBatches[queue] == null) {
            openBatches[queue] = MemoryRecords.builder(freeBuffer(), Compression.NONE, TimestampType.CREATE_TIME, 0);
        }
        MemoryRecordsBuilder batch = openBatches[queue];
        long now = System.currentTimeMillis();
        for (int i = 0; i < load.batch(); i++) {
            batch.append(now, load.hasKeys() ? key(first + i) : null, body.clear());
        }
        if (batch.estimatedSizeInBytes() >= batchBytes) {
            handOver(queue);
        }
    }

    /** Waits until the broker has all messages. */
    void drain() throws Exception {
        for (int queue = 0; queue < openBatches.length; queue++) {
            if (openBatches[queue] != null) {
                handOver(queue);
            }
        }
        BROKER.submit(() -> { }).get();
    }

    private ByteBuffer freeBuffer() {
        ByteBuffer free = freeBuffers.poll();
        int callBytes = load.batch() * (load.bodyBytes() + RECORD_OVERHEAD);
        return free != null ? free.clear() : ByteBuffer.allocate(batchBytes + callBytes);
    }

    /** Returns the bytes of {@link Load#key}, without allocating. */
    private ByteBuffer key(int message) {
        int start = key.clear().limit();
        do {
            key.put(--start, (byte) ('0' + message % 10));
            message /= 10;
        } while (message > 0);
        return key.put(--start, (byte) 'k').position(start);
    }

    private void handOver(int queue) {
        MemoryRecords records = openBatches[queue].build();
        ByteBuffer buffer = openBatches[queue].buffer();
        openBatches[queue] = null;
        inFlight.acquireUninterruptibly();
        BROKER.execute(() -> {
            broker.accept(records, queue);
            freeBuffers.add(buffer);
            inFlight.release();
        });
    }
}
