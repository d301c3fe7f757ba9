package commitlab;

import java.util.concurrent.atomic.AtomicLong;

/** How late the generator was, by the rules of bench/measure (validity.go, delays). Shared by the workers. */
final class BenchDelays {
    private static final long LATE_AFTER_NS = 20_000;

    private final double spacingNs; // that the schedule leaves to each worker for one operation
    private final AtomicLong lateUntil = new AtomicLong(); // delays of several workers at one time count once

    BenchDelays(BenchPlan plan) {
        spacingNs = plan.isClosed() ? 0 : plan.workers * 1e9 / plan.ratePerSecond;
    }

    /** Adds the delay of an operation that could have started at from; end is that of the window. */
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
