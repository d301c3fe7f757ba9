package commitlab;

import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A worker that calls {@link BenchScenario#op} on its own thread and records the latencies by the
 * rules of the Go package bench/measure. Unless noted otherwise, only that thread uses the fields.
 */
final class BenchWorker implements Runnable {
    private static final int FACTS_KEPT = 1 << 14; // per interval, across all workers

    final int id;
    final SplittableRandom random;
    final BenchRecorder recorder;
    private final BenchLoad load;
    private final BenchScenario scenario;

    // The current operation:
    long n;
    long due;
    long start;
    long offset; // log offset, set by the scenario; -1 for none
    private boolean measuring; // whether the operation was due in the measurement window

    /**
     * The due time plus 1 of the operation in progress, or 0 between operations. The run's thread
     * reads it after it has stopped waiting for workers. It is cleared inside the recorder's
     * critical section, so an operation is never both recorded and counted as unfinished.
     */
    final AtomicLong inside = new AtomicLong();

    // When the last operation would have ended if no operation had started late.
    private long ideallyFree;
    private long free; // when the last operation actually ended
    private long operations;
    private boolean sampled; // inspect the current operation even if it is fast
    final BenchAccount account;
    private long cpuOpenedNs = -1; // the thread's CPU time at its first measured operation
    volatile long cpuNs; // CPU time used since then; set when the worker exits
    volatile boolean hasDelay;

    BenchWorker(int id, BenchPlan plan, BenchLoad load, BenchScenario scenario) {
        this.id = id;
        this.load = load;
        this.scenario = scenario;
        random = new SplittableRandom(plan.seed.longValue() * 31 + id);
        account = new BenchAccount(load);
        int facts = Math.min(Math.max(FACTS_KEPT / plan.workers, 16), 1024);
        recorder = new BenchRecorder(plan.broker == null ? plan.ops.size() : 1, !plan.isClosed(), plan.outlierLimit, BenchSystem.missing() == null ? facts : 0);
    }

    @Override
    public void run() {
        try {
            account.open();
            long taken = 0;
            while (begin(taken++)) {
                measuring = due >= load.windowStart();
                if (measuring && cpuOpenedNs < 0) {
                    cpuOpenedNs = account.cpu();
                }
                offset = -1;
                inside.lazySet(due + 1);
                scenario.op(this);
                long end = load.now();
                long own = account.own(start, end, sampled);
                operations++;
                long sojourn = account.sojourn(due, own);
                long from = Math.max(due, free);
                free = end;
                long ideal = Math.max(due, ideallyFree);
                ideallyFree = ideal + end - start;
                long entered = recorder.enter();
                if (load.isAbandoned()) {
                    recorder.exit(entered);
                    return;
                }
                record(recorder.active(), end, ideal, from, own, sojourn);
                inside.lazySet(0);
                recorder.exit(entered);
            }
            while (!scenario.finish(this) && !load.isStopped()) {
                Thread.sleep(1);
            }
        } catch (BenchScenario.End e) {
            inside.set(0);
            load.endEarly(e.getMessage());
        } catch (Throwable e) {
            long entered = recorder.enter();
            if (measuring) {
                recorder.active().failed++;
            }
            inside.set(0);
            recorder.exit(entered);
            load.fail(e);
        } finally {
            endAccount();
        }
    }

    private void endAccount() {
        if (BenchSystem.missing() != null) {
            return;
        }
        account.read();
        hasDelay = account.hasDelay();
        cpuNs = cpuOpenedNs < 0 ? 0 : account.cpu() - cpuOpenedNs;
        account.close();
    }

    private boolean begin(long taken) throws InterruptedException {
        scenario.prepare(this);
        sampled = operations % BenchAccount.SAMPLE_EVERY == 0;
        return load.begin(this, taken, sampled);
    }

    private void record(BenchBuffer b, long end, long ideal, long from, long own, long sojourn) {
        long windowStart = load.windowStart();
        long limit = load.end();
        if (end >= windowStart) {
            b.busyNs += Math.min(end, limit) - Math.min(Math.max(start, windowStart), limit);
            if (end <= limit) {
                b.ended++;
            }
        }
        if (!measuring) {
            account.readings = 0;
            return;
        }
        if (end <= limit) {
            b.done++;
        } else {
            b.late++;
        }
        BenchBuffer.Series[] series = b.series[0];
        series[BenchBuffer.SERVICE].record(end - start);
        int facts = -1;
        boolean accounts = BenchSystem.missing() == null;
        if (accounts) {
            series[BenchBuffer.OWN].record(own);
            if (account.inspected) {
                b.inspected++;
                b.takenOutNs += end - start - own;
            }
            if (account.inspected || sampled) {
                facts = b.facts(start, end, own, account.delta, sampled);
            }
            b.accountedNs += account.readings * account.costNs;
            account.readings = 0;
        }
        long worst = end - start;
        if (series.length > BenchBuffer.RESPONSE) {
            worst = end - due;
            if (accounts) {
                series[BenchBuffer.SOJOURN].record(sojourn);
            }
            load.delays.note(b, from, start, limit);
            series[BenchBuffer.RESPONSE].record(worst);
            series[BenchBuffer.SLIP].record(start - due);
            series[BenchBuffer.LAG].record(start - ideal);
        }
        if (load.phases != null) {
            load.phases.record(0, BenchBuffer.SERVICE, due, end - start);
            if (accounts) {
                load.phases.record(0, BenchBuffer.OWN, due, own);
            }
            if (series.length > BenchBuffer.RESPONSE) {
                load.phases.record(0, BenchBuffer.RESPONSE, due, worst);
            }
        }
        if (load.isOutlier(worst)) {
            b.outlier(n, due, start, end, offset, facts);
        }
    }

    /** Returns the nanoseconds since the start of the run. */
    long now() {
        return load.now();
    }

    /**
     * Records the duration of a step of the current operation. op is an index into the plan's ops.
     */
    void observe(int op, long ns) {
        if (!measuring) {
            return;
        }
        long entered = recorder.enter();
        recorder.active().series[op][BenchBuffer.SERVICE].record(ns);
        recorder.exit(entered);
    }
}
