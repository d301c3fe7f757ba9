package commitlab;

import org.HdrHistogram.IntCountsHistogram;

/** What one worker records within one interval. Plain memory: see {@link BenchRecorder}. */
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

    /** One operation and kind. */
    static final class Series {
        final IntCountsHistogram histogram = new IntCountsHistogram(LOWEST_NS, HIGHEST_NS, DIGITS);
        long max;
        long over; // longer than the histogram's range; they stand in its last cell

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

    final Series[][] series; // by operation and kind; the primary one of an open loop has all kinds, that of a closed one own too

    // Of primary operations that belong to the window:
    long done; // ended well, inside the window
    long late; // ended well, after it
    long failed;

    // Of whatever the worker did in the window, also for operations due before it:
    long ended;
    long busyNs;

    // Of the operations of the window that the thread's accounting was read for:
    long looked; // because they were slow
    long takenOutNs; // service without own
    long accountedNs; // spent on readings
    static final int FACTS = 8;
    final long[] facts; // start, end, own, voluntary, involuntary, minor, major, sampled
    int factCount;
    long factsLost;

    // What the generator did, as measure.Delays has it:
    long started;
    long held;
    long lateNs;

    final long[][] outliers; // n, due, start, end, offset or -1, and index of its facts or -1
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

    /** Keeps what the accounting of an operation showed, and returns its index; -1 if there is no room. */
    int facts(long start, long end, long own, BenchAccount.Reading shown, boolean sampled) {
        if (factCount * FACTS == facts.length) {
            factsLost++;
            return -1;
        }
        int at = factCount * FACTS;
        facts[at] = start;
        facts[at + 1] = end;
        facts[at + 2] = own;
        facts[at + 3] = shown.voluntary;
        facts[at + 4] = shown.involuntary;
        facts[at + 5] = shown.minor;
        facts[at + 6] = shown.major;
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
        looked = takenOutNs = accountedNs = factsLost = started = held = lateNs = 0;
        outlierCount = factCount = 0;
    }
}
