package commitlab;

import com.google.gson.JsonObject;
import java.util.stream.LongStream;
import net.openhft.chronicle.queue.ExcerptTailer;
import net.openhft.chronicle.wire.DocumentContext;

/**
 * The get scenario, which reads up to 32 consecutive messages starting at a random index. As with
 * the other memory-mapped stores, it copies each body out of the mapping.
 */
final class ChronicleGet implements BenchScenario {
    private static final int MESSAGES = 32;

    private final long maxBytes;
    private final ChronicleLog log;
    private final ChronicleLog.Writer writer;
    private final ExcerptTailer[] tailers; // by worker
    private final byte[][] bodies; // by worker; grows to the largest body
    private long[] indexes; // of all messages; not contiguous if the queue rolled at midnight

    ChronicleGet(BenchPlan plan, ChronicleLog log) {
        this.log = log;
        maxBytes = plan.maxBytes;
        writer = log.new Writer(0);
        tailers = new ExcerptTailer[plan.workers];
        bodies = new byte[plan.workers][0];
    }

    /** Fills the store with maxBytes of worker 0's messages. */
    @Override
    public void setUp() {
        LongStream.Builder put = LongStream.builder();
        while (log.stored() < maxBytes) {
            writer.prepare();
            put.add(writer.put());
        }
        indexes = put.build().toArray();
        for (int id = 0; id < tailers.length; id++) {
            tailers[id] = log.queue.createTailer();
            // Warm-up and measurement use different threads.
            tailers[id].singleThreadedCheckDisabled(true);
        }
    }

    @Override
    public void op(BenchWorker w) {
        ExcerptTailer tailer = tailers[w.id];
        int from = w.random.nextInt(indexes.length);
        boolean found = tailer.moveToIndex(indexes[from]);
        for (int i = from; i < Math.min(from + MESSAGES, indexes.length); i++) {
            try (DocumentContext message = tailer.readingDocument()) {
                if (!found || !message.isPresent() || message.index() != indexes[i]) {
                    throw new IllegalStateException("get: message " + i + " is not at index " + indexes[i]);
                }
                int bodyBytes = (int) message.wire().bytes().readRemaining();
                if (bodies[w.id].length < bodyBytes) {
                    bodies[w.id] = new byte[bodyBytes];
                }
                message.wire().bytes().read(bodies[w.id], 0, bodyBytes);
            }
        }
    }

    @Override
    public void verify() {
        writer.verify();
    }

    @Override
    public JsonObject counters() {
        return log.counters();
    }

    @Override
    public long acknowledged() {
        return writer.acknowledged;
    }

    @Override
    public void close() {
        log.queue.close();
    }
}
