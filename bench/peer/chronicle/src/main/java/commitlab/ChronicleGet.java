package commitlab;

import com.google.gson.JsonObject;
import java.util.stream.LongStream;
import net.openhft.chronicle.queue.ExcerptTailer;
import net.openhft.chronicle.wire.DocumentContext;

/**
 * Reads up to 32 neighbouring messages from a random index on. Like the get of the other mapped
 * stores it finds each message in the mapping and copies none.
 */
final class ChronicleGet implements BenchScenario {
    private static final int MESSAGES = 32;

    private final long maxBytes;
    private final ChronicleLog log;
    private final ChronicleLog.Writer writer;
    private final ExcerptTailer[] tailers; // by worker
    private long[] indexes; // of all messages; they jump where the queue rolls, at midnight

    ChronicleGet(BenchPlan plan, ChronicleLog log) {
        this.log = log;
        maxBytes = plan.maxBytes;
        writer = log.new Writer(0);
        tailers = new ExcerptTailer[plan.workers];
    }

    /** Puts the messages of worker 0 until the byte budget is used. */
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
            tailers[id].singleThreadedCheckDisabled(true); // one thread warms it up, another is measured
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
