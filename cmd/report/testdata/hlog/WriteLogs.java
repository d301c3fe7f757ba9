import java.io.File;
import java.io.PrintStream;
import java.util.Random;
import java.util.Map;
import java.util.TreeMap;
import org.HdrHistogram.DoubleHistogram;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.HistogramLogWriter;

/**
 * Writes the logs in this directory, and in expected.txt the statistics that the Java library
 * computes for them. Run it here with: java -cp HdrHistogram-2.2.2.jar WriteLogs.java
 */
class WriteLogs {
    static final long START_MS = 1_750_000_000_000L;
    static final Random random = new Random(1);
    static PrintStream expected;

    public static void main(String[] args) throws Exception {
        expected = new PrintStream("expected.txt");
        expected.println("# file unit tag count mean p50 p75 p99.95 max");
        // No tags, a coarse lowest value, and times relative to StartTime.
        write("untagged.hlog", "ns", 3e6, new Histogram(20_000, 3_600_000_000_000L, 2), false, "");
        // Tags, a histogram that resizes itself, and times relative to BaseTime.
        write("tagged.hlog", "ns", 4e5, new Histogram(3), true, "READ-st", "WRITE-st");
        write("precise.hlog", "us", 900, new Histogram(60_000_000, 5), true, "WRITE-st", "end.to.end");
        // Some values exceed 100 s.
        write("coarse.hlog", "ms", 40_000, new Histogram(1), false, "");

        DoubleHistogram fractions = new DoubleHistogram(3);
        fractions.recordValue(0.25);
        try (PrintStream out = new PrintStream("double.hlog")) {
            new HistogramLogWriter(out).outputIntervalHistogram(0, 1, fractions);
        }
        expected.close();
    }

    static void write(String file, String unit, double median, Histogram h, boolean baseTime, String... tags)
            throws Exception {
        Map<String, Histogram> totals = new TreeMap<>();
        HistogramLogWriter log = new HistogramLogWriter(new File(file));
        log.outputLogFormatVersion();
        log.outputStartTime(START_MS);
        log.setBaseTime(START_MS);
        if (baseTime) {
            log.outputBaseTime(START_MS);
        }
        log.outputLegend();
        for (int second = 0; second < 3; second++) {
            for (String tag : tags) {
                h.reset();
                for (int i = 0; i < (second == 1 ? 0 : 200); i++) {
                    h.recordValueWithCount((long) (median * Math.exp(random.nextGaussian())), 1 + random.nextInt(50));
                }
                totals.computeIfAbsent(tag, t -> new Histogram(h)).add(h);
                h.setTag(tag.isEmpty() ? null : tag);
                h.setStartTimeStamp(START_MS + 1000 * second);
                h.setEndTimeStamp(START_MS + 1000 * (second + 1));
                log.outputIntervalHistogram(h);
            }
        }
        log.close();
        totals.forEach((tag, t) -> expected.println(String.join(" ", file, unit, tag.isEmpty() ? "untagged" : tag,
                "" + t.getTotalCount(), "" + t.getMean(), "" + t.getValueAtPercentile(50), "" + t.getValueAtPercentile(75),
                "" + t.getValueAtPercentile(99.95), "" + t.getMaxValue())));
    }
}
