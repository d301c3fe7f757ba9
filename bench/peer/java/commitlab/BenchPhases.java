package commitlab;

import java.util.ArrayList;
import java.util.List;

/**
 * Records the latencies of a broker run by phase, and the marks for its timeline. An operation
 * belongs to the phase in which it was due, and is ignored if that was outside the measurement
 * window. Times are on the run's clock. Any thread may record.
 */
final class BenchPhases {
    private static final String[] NAMES = {"steady", "catchup"};

    /** An event of the store, such as the deletion of a file. */
    record Mark(String name, long startNs, long lengthNs) { }

    final long catchUp; // start of the second phase
    final long end;
    private final long start;
    private final List<String> ops;
    private final Times[] times; // indexed like ops
    private final List<Mark> marks = new ArrayList<>(); // guarded by itself

    /** The histograms of one operation, by phase and kind. They are created on first use. */
    private static final class Times {
        BenchBuffer.Series[][] active = new BenchBuffer.Series[NAMES.length][BenchBuffer.KINDS.length]; // guarded by this
        BenchBuffer.Series[][] spare = new BenchBuffer.Series[NAMES.length][BenchBuffer.KINDS.length];
    }

    BenchPhases(BenchPlan plan) {
        start = plan.warmupNs;
        end = start + plan.durationNs;
        catchUp = Math.min(start + plan.broker.steadyNs, end);
        ops = plan.ops;
        times = new Times[ops.size()];
        java.util.Arrays.setAll(times, op -> new Times());
    }

    /** Records the response time of one of the plan's operations, other than the primary one. */
    void record(String op, long due, long ns) {
        record(ops.indexOf(op), BenchBuffer.RESPONSE, due, ns);
    }

    void record(int op, int kind, long due, long ns) {
        if (due < start || due >= end) {
            return;
        }
        synchronized (times[op]) {
            BenchBuffer.Series[] kinds = times[op].active[due < catchUp ? 0 : 1];
            if (kinds[kind] == null) {
                kinds[kind] = new BenchBuffer.Series();
            }
            kinds[kind].record(ns);
        }
    }

    void mark(String name, long startNs, long lengthNs) {
        if (startNs + lengthNs >= start) {
            synchronized (marks) {
                marks.add(new Mark(name, startNs, lengthNs));
            }
        }
    }

    /** Moves everything that was recorded to tick. Only the run's thread may call it. */
    void moveTo(BenchTick tick) {
        for (int op = 0; op < times.length; op++) {
            BenchBuffer.Series[][] full;
            synchronized (times[op]) {
                full = times[op].active;
                times[op].active = times[op].spare;
                times[op].spare = full;
            }
            for (int phase = 0; phase < NAMES.length; phase++) {
                for (int kind = 0; kind < BenchBuffer.KINDS.length; kind++) {
                    BenchBuffer.Series series = full[phase][kind];
                    if (series == null) {
                        continue;
                    }
                    tick.take(ops.get(op) + "/" + NAMES[phase] + "." + BenchBuffer.KINDS[kind], series);
                    if (op > 0) { // the workers record the primary operation for the whole run
                        tick.take(ops.get(op) + "." + BenchBuffer.KINDS[kind], series);
                    }
                    series.reset();
                }
            }
        }
        synchronized (marks) {
            tick.marks.addAll(marks);
            marks.clear();
        }
    }
}
