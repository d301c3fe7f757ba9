package commitlab;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures how late the load generator starts operations, by the rules of the Go package
 * bench/measure. All workers share one instance.
 */
final class BenchDelays {
    private static final long LATE_AFTER_NS = 20_000;

    private final double spacingNs; // scheduled time between two operations of one worker
    // Overlapping delays of several workers count once.
    private final AtomicLong lateUntil = new AtomicLong();

    BenchDelays(BenchPlan plan) {
        spacingNs = plan.isClosed() ? 0 : plan.workers * 1e9 / plan.ratePerSecond;
    }

    /**
     * Records the delay of an operation that could have started at from and did start at start. The
     * argument end is the end of the measurement window.
     */
    void note(BenchBuffer b, long from, long start, long end) {
        b.started++;
        if (start - from >= spacingNs) {
            b.held++;
        }
        if (start - from <= LATE_AFTER_NS) {
            return;
        }
        for (long until = lateUntil.get(); until < start; until = lateUntil.get()) {
            if (lateUntil.compareAndSet(until, start)) {
                b.lateNs += Math.max(Math.min(start, end) - Math.max(from, until), 0);
                return;
            }
        }
    }
}
