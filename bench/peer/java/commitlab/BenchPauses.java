package commitlab;

import com.google.gson.JsonArray;
import com.sun.management.GarbageCollectionNotificationInfo;
import com.sun.management.GcInfo;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import javax.management.NotificationEmitter;
import javax.management.openmbean.CompositeData;

/**
 * Records garbage collection pauses. The JVM reports them in milliseconds on its own clock, which
 * is aligned with System.nanoTime by forcing a collection. Each pause is widened by 1 ms at both
 * ends to cover the resulting uncertainty.
 */
final class BenchPauses {
    private static final long OFF_NS = 1_000_000;

    // Start and end on the JVM's clock; guarded by this.
    private final List<long[]> pauses = new ArrayList<>();
    private long zeroNs = -1; // System.nanoTime at the start of the JVM's clock; -1 if unknown

    /** Returns the collectors that pause the program, which excludes concurrent collectors. */
    static List<GarbageCollectorMXBean> collectors() {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
            .filter(gc -> !gc.getName().contains("Concurrent") && !gc.getName().contains("Cycles")).collect(Collectors.toList());
    }

    /**
     * Collects the garbage from setup, so that it does not affect the run, and starts recording.
     */
    void begin() {
        System.gc();
        long now = System.nanoTime();
        for (GarbageCollectorMXBean gc : collectors()) {
            GcInfo info = ((com.sun.management.GarbageCollectorMXBean) gc).getLastGcInfo();
            if (info != null) {
                zeroNs = Math.max(zeroNs, info.getEndTime());
            }
            ((NotificationEmitter) gc).addNotificationListener((n, handback) -> {
                GcInfo pause = GarbageCollectionNotificationInfo.from((CompositeData) n.getUserData()).getGcInfo();
                add(pause.getStartTime(), pause.getEndTime());
            }, n -> n.getType().equals(GarbageCollectionNotificationInfo.GARBAGE_COLLECTION_NOTIFICATION), null);
        }
        zeroNs = zeroNs < 0 ? -1 : now - zeroNs * 1_000_000;
    }

    private synchronized void add(long start, long end) {
        pauses.add(new long[] {start, end});
    }

    /**
     * Returns the start and end of each pause, in nanoseconds since the System.nanoTime value base.
     */
    synchronized JsonArray on(long base) {
        JsonArray all = new JsonArray();
        for (long[] pause : zeroNs < 0 ? List.<long[]>of() : pauses) {
            JsonArray one = new JsonArray();
            one.add(pause[0] * 1_000_000 + zeroNs - base - OFF_NS);
            one.add(pause[1] * 1_000_000 + zeroNs - base + OFF_NS);
            all.add(one);
        }
        return all;
    }
}
