package commitlab;

import com.google.gson.JsonObject;
import java.util.Arrays;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** The append scenario. Each worker puts messages through its own appender. */
final class ChronicleAppend implements BenchScenario {
    /**
     * The shorter of the two intervals that ExcerptAppender.pretouch recommends. The pretoucher
     * stays four intervals ahead and needs a few to learn the rate, so warm up for at least half a
     * second.
     */
    private static final long PRETOUCH_EVERY_MS = 100;

    private final long maxBytes;
    private final ChronicleLog log;
    private final ChronicleLog.Writer[] writers;
    private final boolean pretouches;
    private final ScheduledExecutorService pretoucher = Executors.newSingleThreadScheduledExecutor(r -> new Thread(r, "pretoucher"));
    private Future<?> pretouching; // completes early only if it fails

    ChronicleAppend(BenchPlan plan, ChronicleLog log, boolean pretouches) {
        this.log = log;
        this.pretouches = pretouches;
        maxBytes = plan.maxBytes;
        writers = new ChronicleLog.Writer[plan.workers];
        Arrays.setAll(writers, id -> log.new Writer(id));
    }

    /** Puts one message, which creates the file. */
    @Override
    public void setUp() {
        writers[0].prepare();
        writers[0].put();
        if (pretouches) {
            pretouching = pretoucher.scheduleAtFixedRate(
                () -> log.queue.acquireAppender().pretouch(), 0, PRETOUCH_EVERY_MS, TimeUnit.MILLISECONDS);
        }
    }

    @Override
    public void prepare(BenchWorker w) {
        writers[w.id].prepare();
    }

    @Override
    public void op(BenchWorker w) throws End {
        if (log.stored() >= maxBytes) {
            throw new End("the log has reached maxBytes");
        }
        writers[w.id].put();
    }

    @Override
    public void verify() throws Exception {
        if (pretouches && pretouching.isDone()) {
            pretouching.get(); // rethrows the failure
        }
        stopPretoucher();
        Arrays.stream(writers).forEach(ChronicleLog.Writer::verify);
    }

    @Override
    public JsonObject counters() {
        return log.counters();
    }

    @Override
    public long acknowledged() {
        return Arrays.stream(writers).mapToLong(w -> w.acknowledged).sum();
    }

    @Override
    public long stored() {
        return log.stored();
    }

    @Override
    public long held() {
        return log.stored();
    }

    @Override
    public void close() throws InterruptedException {
        stopPretoucher();
        log.queue.close();
    }

    private void stopPretoucher() throws InterruptedException {
        pretoucher.shutdown();
        if (!pretoucher.awaitTermination(1, TimeUnit.MINUTES)) {
            throw new IllegalStateException("the pretoucher did not stop within a minute");
        }
    }
}
