package commitlab;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Assigns scheduled operations to workers, in order and exactly once, as the Go package
 * bench/measure does. An operation is claimed only when it is due. At most one worker per CPU
 * watches the clock, and the others park.
 */
final class BenchTickets {
    /** How long before the due time a sleep should end, to allow for a late wake-up. */
    private static final long SLEEP_MARGIN_NS = 120_000;
    private static final long SHORTEST_SLEEP_NS = 50_000;
    private static final long LONGEST_SLEEP_NS = 2_000_000; // so that a stop request is noticed

    private final BenchPlan plan;
    private final BenchLoad load;
    private final int watchers = Runtime.getRuntime().availableProcessors();
    private final boolean yields; // set if spinning workers could occupy every CPU
    private final AtomicLong next = new AtomicLong();
    private final AtomicInteger watching = new AtomicInteger();
    private final AtomicInteger parked = new AtomicInteger();
    private final Semaphore wake = new Semaphore(0);

    BenchTickets(BenchPlan plan, BenchLoad load) {
        this.plan = plan;
        this.load = load;
        yields = plan.workers >= watchers;
    }

    /**
     * Waits until the next operation is due and assigns it to w. Returns false if there is none.
     */
    boolean draw(BenchWorker w) throws InterruptedException {
        while (true) {
            long n = next.get();
            long due = plan.due(n);
            if (due >= load.end() || load.isStopped()) {
                wakeOne(); // each woken worker exits and wakes the next
                return false;
            }
            long now = load.now();
            if (now < due) {
                now = await(w, due);
                if (now < due) {
                    continue;
                }
            }
            if (next.compareAndSet(n, n + 1)) {
                if (parked.get() > 0 && watching.get() == 0) {
                    wakeOne();
                    now = load.now();
                }
                w.n = n;
                w.due = due;
                w.start = now;
                return true;
            }
        }
    }

    /**
     * Waits for the due time, or parks if enough other workers are watching the clock. Returns the
     * current time, or a time before due if the caller has to try again.
     */
    private long await(BenchWorker w, long due) throws InterruptedException {
        if (watching.incrementAndGet() <= watchers) {
            long now = until(w, due);
            watching.decrementAndGet();
            return now;
        }
        parked.incrementAndGet();
        // Either the last watcher sees that we are parked, or we see that no watcher is left.
        if (watching.decrementAndGet() > 0) {
            wake.tryAcquire(50, TimeUnit.MILLISECONDS);
        }
        parked.decrementAndGet();
        return -1;
    }

    private long until(BenchWorker w, long due) {
        while (true) {
            long now = load.now();
            long wait = due - now;
            if (wait <= 0 || load.isStopped()) {
                return now;
            }
            if (plan.broker != null) { // spinning would take a CPU from the other actors
                LockSupport.parkNanos(Math.min(wait, LONGEST_SLEEP_NS));
                continue;
            }
            if (wait > SLEEP_MARGIN_NS + SHORTEST_SLEEP_NS) {
                LockSupport.parkNanos(Math.min(wait - SLEEP_MARGIN_NS, LONGEST_SLEEP_NS));
                continue;
            }
            w.account.waiting(now, wait);
            if (yields) {
                Thread.yield();
            } else {
                Thread.onSpinWait();
            }
        }
    }

    private void wakeOne() {
        if (wake.availablePermits() == 0) {
            wake.release();
        }
    }
}
