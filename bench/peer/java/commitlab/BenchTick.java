package commitlab;

import com.google.gson.JsonObject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.HdrHistogram.IntCountsHistogram;

/**
 * The combined measurements of all workers for one interval. The last interval also includes the
 * operations that ended during the drain. Times are nanoseconds since the start of the run. Only
 * the run's thread uses this class.
 */
final class BenchTick {
    static final String HICCUP = "hiccup";

    /** A cell packs a histogram value, shifted left by this many bits, with its count. */
    static final int COUNT_BITS = 26;

    /** The merged histogram for one operation and one kind of latency. */
    static final class Sum {
        LongStream.Builder cells = LongStream.builder(); // null after BenchOutput has copied them
        int from; // the range of that copy
        int to;
        long max;
        long over;
    }

    final long fromNs;
    final long toNs;
    final Map<String, Sum> sums = new LinkedHashMap<>(); // by tag; non-empty only
    /** Each entry holds worker, n, due, start, end, offset or -1, and facts index or -1. */
    final List<long[]> outliers = new ArrayList<>();
    final List<long[]> facts = new ArrayList<>(); // as in BenchBuffer
    long inspected;
    long takenOutNs;
    long accountedNs;
    long factsLost;
    long started;
    long held;
    long lateNs;
    long done;
    long late;
    long failed;
    long ended;
    long busyNs;
    long outliersDropped;
    JsonObject counters;
    JsonObject traffic;
    final List<BenchPhases.Mark> marks = new ArrayList<>();

    BenchTick(long fromNs, long toNs) {
        this.fromNs = fromNs;
        this.toNs = toNs;
    }

    /** Adds the measurements in a worker's buffer and resets the buffer. */
    void take(int worker, List<String> ops, BenchBuffer b) {
        for (int op = 0; op < b.series.length; op++) {
            for (int kind = 0; kind < b.series[op].length; kind++) {
                take(ops.get(op) + "." + BenchBuffer.KINDS[kind], b.series[op][kind]);
            }
        }
        for (int i = 0; i < b.outlierCount; i++) {
            long[] o = b.outliers[i];
            outliers.add(new long[] {worker, o[0], o[1], o[2], o[3], o[4], o[5] < 0 ? -1 : facts.size() + o[5]});
        }
        for (int i = 0; i < b.factCount; i++) {
            facts.add(Arrays.copyOfRange(b.facts, i * BenchBuffer.FACTS, (i + 1) * BenchBuffer.FACTS));
        }
        inspected += b.inspected;
        takenOutNs += b.takenOutNs;
        accountedNs += b.accountedNs;
        factsLost += b.factsLost;
        started += b.started;
        held += b.held;
        lateNs += b.lateNs;
        done += b.done;
        late += b.late;
        failed += b.failed;
        ended += b.ended;
        busyNs += b.busyNs;
        outliersDropped += b.outliersDropped;
        b.reset();
    }

    void take(String tag, BenchBuffer.Series series) {
        if (series.histogram.getTotalCount() == 0) {
            return;
        }
        Sum sum = sums.computeIfAbsent(tag, t -> new Sum());
        IntCountsHistogram h = series.histogram;
        for (long value = h.getMinValue(), last = h.getMaxValue(); value <= last; value = h.nextNonEquivalentValue(value)) {
            for (long count = h.getCountAtValue(value), part; count > 0; count -= part) {
                part = Math.min(count, (1 << COUNT_BITS) - 1);
                sum.cells.add(value << COUNT_BITS | part);
            }
        }
        sum.max = Math.max(sum.max, series.max);
        sum.over += series.over;
    }

    boolean isEmpty() {
        return failed == 0 && sums.keySet().stream().allMatch(HICCUP::equals);
    }
}
