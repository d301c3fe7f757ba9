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
 * When the garbage collector stopped the program. The virtual machine reports that in
 * milliseconds of a clock of its own, whose zero is found by a collection that is forced: a
 * pause is off by 1 ms at either end, which is added to it.
 */
final class BenchPauses {
    private static final long OFF_NS = 1_000_000;

    private final List<long[]> pauses = new ArrayList<>(); // start, end in its milliseconds; guarded by this
    private long zeroNs = -1; // of that clock, on System.nanoTime; -1 if unknown

    /** Collectors whose collections are pauses: the concurrent ones of newer versions are not. */
    static List<GarbageCollectorMXBean> collectors() {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
            .filter(gc -> !gc.getName().contains("Concurrent") && !gc.getName().contains("Cycles")).collect(Collectors.toList());
    }

    /** Collects garbage, so that what comes before is no part of the run, and listens from then on. */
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

    /** Start and end of each on the clock of a run whose zero is given. */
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
