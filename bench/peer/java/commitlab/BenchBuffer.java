package commitlab;

import org.HdrHistogram.IntCountsHistogram;

/** Holds one worker's measurements for one interval. {@link BenchRecorder} synchronizes access. */
final class BenchBuffer {
    static final int SERVICE = 0;
    static final int OWN = 1;
    static final int SOJOURN = 2;
    static final int RESPONSE = 3;
    static final int SLIP = 4;
    static final int LAG = 5;
    static final String[] KINDS = {"service", "own", "sojourn", "response", "slip", "lag"};

    static final long LOWEST_NS = 1;
    static final long HIGHEST_NS = 100_000_000_000L;
    static final int DIGITS = 3;

    /** The histogram for one operation and one kind of latency. */
    static final class Series {
        final IntCountsHistogram histogram = new IntCountsHistogram(LOWEST_NS, HIGHEST_NS, DIGITS);
        long max;
        long over; // values above the histogram's range, recorded as its maximum

        void record(long ns) {
            long value = Math.max(ns, 0);
            max = Math.max(max, value);
            if (value > HIGHEST_NS) {
                over++;
                value = HIGHEST_NS;
            }
            histogram.recordValue(value);
        }

        void reset() {
            if (histogram.getTotalCount() > 0) {
                histogram.reset();
            }
            max = over = 0;
        }
    }

    // Indexed by operation and kind; only the primary operation records more than service time.
    final Series[][] series;

    // Counts of primary operations that were due in the measurement window:
    long done; // succeeded within the window
    long late; // succeeded after the window
    long failed;

    // Work done in the measurement window, including operations that were due before it:
    long ended;
    long busyNs;

    // Operations for which the thread's kernel statistics were read:
    long inspected; // number of slow operations
    long takenOutNs; // sum of service time minus own time
    long accountedNs; // time spent reading the statistics
    static final int FACTS = 8;
    final long[] facts; // start, end, own, voluntary, involuntary, minor, major, sampled
    int factCount;
    long factsLost;

    // The load generator's delays, as in measure.Delays:
    long started;
    long held;
    long lateNs;

    final long[][] outliers; // n, due, start, end, offset or -1, facts index or -1
    int outlierCount;
    long outliersDropped;

    BenchBuffer(int ops, boolean open, int outlierLimit, int factLimit) {
        series = new Series[ops][];
        for (int op = 0; op < ops; op++) {
            series[op] = new Series[op > 0 ? 1 : open ? KINDS.length : factLimit > 0 ? OWN + 1 : 1];
            for (int kind = 0; kind < series[op].length; kind++) {
                series[op][kind] = new Series();
            }
        }
        outliers = new long[outlierLimit][6];
        facts = new long[factLimit * FACTS];
    }

    /**
     * Saves an operation's thread statistics and returns their index, or -1 if the buffer is full.
     */
    int facts(long start, long end, long own, BenchAccount.Reading delta, boolean sampled) {
        if (factCount * FACTS == facts.length) {
            factsLost++;
            return -1;
        }
        int at = factCount * FACTS;
        facts[at] = start;
        facts[at + 1] = end;
        facts[at + 2] = own;
        facts[at + 3] = delta.voluntary;
        facts[at + 4] = delta.involuntary;
        facts[at + 5] = delta.minor;
        facts[at + 6] = delta.major;
        facts[at + 7] = sampled ? 1 : 0;
        return factCount++;
    }

    void outlier(long n, long due, long start, long end, long offset, int facts) {
        if (outlierCount == outliers.length) {
            outliersDropped++;
            return;
        }
        long[] o = outliers[outlierCount++];
        o[0] = n;
        o[1] = due;
        o[2] = start;
        o[3] = end;
        o[4] = offset;
        o[5] = facts;
    }

    void reset() {
        for (Series[] op : series) {
            for (Series s : op) {
                s.reset();
            }
        }
        done = late = failed = ended = busyNs = outliersDropped = 0;
        inspected = takenOutNs = accountedNs = factsLost = started = held = lateNs = 0;
        outlierCount = factCount = 0;
    }
}
