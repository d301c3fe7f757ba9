package commitlab;

import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One caller of {@link BenchScenario#op}, on a thread of its own. Fields without a remark
 * belong to that thread. The rules of what counts are those of bench/measure.
 */
final class BenchWorker implements Runnable {
    private static final int FACTS_KEPT = 1 << 14; // of all workers, in a tick

    final int id;
    final SplittableRandom random;
    final BenchRecorder recorder;
    private final BenchLoad load;
    private final BenchScenario scenario;

    // The current operation:
    long n;
    long due;
    long start;
    long offset; // physical offset, noted by the scenario; -1 for none
    private boolean measuring; // it belongs to the window

    /**
     * Due time + 1 of an operation under way; 0 outside. Read by the run when it no longer waits;
     * cleared within the recorder's section, so that no operation is both recorded and given up.
     */
    final AtomicLong inside = new AtomicLong();

    // The course of things if the generator had never been late.
    private long ideallyFree;
    private long free; // end of the last operation, as it happened
    private long operations;
    private boolean sampled; // the current operation is looked into however short it is
    final BenchAccount account;
    private long cpuOpenedNs = -1; // the thread's CPU time at its first operation of the window
    volatile long cpuNs; // spent since; set when the worker ends
    volatile boolean hasDelay;

    BenchWorker(int id, BenchPlan plan, BenchLoad load, BenchScenario scenario) {
        this.id = id;
        this.load = load;
        this.scenario = scenario;
        random = new SplittableRandom(plan.seed.longValue() * 31 + id);
        account = new BenchAccount(load);
        int facts = Math.min(Math.max(FACTS_KEPT / plan.workers, 16), 1024);
        recorder = new BenchRecorder(plan.ops.size(), !plan.isClosed(), plan.outlierLimit, BenchSystem.missing() == null ? facts : 0);
    }

    @Override
    public void run() {
        try {
            account.open();
            long taken = 0;
            while (begin(taken++)) {
                measuring = due >= load.cut();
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
        long cut = load.cut();
        long limit = load.end();
        if (end >= cut) {
            b.busyNs += Math.min(end, limit) - Math.min(Math.max(start, cut), limit);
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
            if (account.looked) {
                b.looked++;
                b.takenOutNs += end - start - own;
            }
            if (account.looked || sampled) {
                facts = b.facts(start, end, own, account.shown, sampled);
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
        if (load.isOutlier(worst)) {
            b.outlier(n, due, start, end, offset, facts);
        }
    }

    /** The run's clock. */
    long now() {
        return load.now();
    }

    /** Records the duration of an operation inside the current one, by its place among the plan's operations. */
    void observe(int op, long ns) {
        if (!measuring) {
            return;
        }
        long entered = recorder.enter();
        recorder.active().series[op][BenchBuffer.SERVICE].record(ns);
        recorder.exit(entered);
    }
}
