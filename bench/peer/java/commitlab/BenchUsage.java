package commitlab;

import com.google.gson.JsonObject;
import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/** A snapshot of the resources that this process has used, as in the Go type measure.Usage. */
final class BenchUsage {
    /** Maps prefixes of thread names to roles. The kernel truncates names to 15 characters. */
    private static final String[][] ROLES = {
        {"FlushRealTime", "flush"}, {"GroupCommit", "flush"}, {"CommitRealTime", "flush"}, {"FlushConsumeQue", "flush"},
        {"AllocateMapped", "populate"}, {"ReputMessage", "dispatch"}, {"StoreScheduled", "destroy"},
        {"pretoucher", "populate"}, {"GC Thread", "gc"}, {"G1 ", "gc"},
    };

    private long cpuNs;
    private long minor;
    private long major;
    private long written = -1; // bytes written to block devices; -1 if unknown
    private long collections;
    private long collectionMs;
    private final Map<Integer, Long> threads = new HashMap<>();
    private final Map<Integer, String> roles = new HashMap<>();

    /** Takes a snapshot. Returns null if the system does not provide the counters. */
    static BenchUsage read() throws IOException {
        if (BenchSystem.missing() != null) {
            return null;
        }
        BenchUsage u = new BenchUsage();
        BenchSystem system = new BenchSystem();
        try (DirectoryStream<Path> tasks = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
            for (Path task : tasks) {
                u.thread(system, task);
            }
        }
        system.use(BenchSystem.SELF);
        u.cpuNs = system.usedNs();
        u.minor = system.minor();
        u.major = system.major();
        u.readWritten();
        for (GarbageCollectorMXBean gc : BenchPauses.collectors()) {
            u.collections += gc.getCollectionCount();
            u.collectionMs += gc.getCollectionTime();
        }
        return u;
    }

    private void thread(BenchSystem system, Path task) {
        int id = Integer.parseInt(task.getFileName().toString());
        try {
            String name = Files.readString(task.resolve("comm"));
            for (String[] role : ROLES) {
                if (name.startsWith(role[0])) {
                    roles.put(id, role[1]);
                    threads.put(id, Math.max(system.cpu(id), 0));
                }
            }
        } catch (IOException e) {
            // The thread has exited.
        }
    }

    private void readWritten() {
        try {
            long sum = 0;
            for (String line : Files.readAllLines(Path.of("/proc/self/io"))) {
                String[] words = line.split(": ");
                if (words[0].equals("write_bytes")) {
                    sum += Long.parseLong(words[1]);
                } else if (words[0].equals("cancelled_write_bytes")) {
                    sum -= Long.parseLong(words[1]);
                }
            }
            written = sum;
        } catch (IOException e) {
            // This kernel has no I/O accounting.
        }
    }

    /**
     * Returns the usage since an earlier snapshot. The workers have exited by then, so the caller
     * passes their CPU time as workersNs.
     */
    JsonObject since(BenchUsage before, long workersNs) {
        Map<String, Long> byRole = new TreeMap<>();
        byRole.put("workers", workersNs);
        long rest = cpuNs - before.cpuNs - workersNs;
        for (Map.Entry<Integer, Long> thread : threads.entrySet()) {
            long ns = thread.getValue() - before.threads.getOrDefault(thread.getKey(), 0L);
            byRole.merge(roles.get(thread.getKey()), ns, Long::sum);
            rest -= ns;
        }
        byRole.put("rest", Math.max(rest, 0));
        JsonObject cpu = new JsonObject();
        byRole.forEach(cpu::addProperty);
        JsonObject used = new JsonObject();
        used.add("cpuNs", cpu);
        used.addProperty("minorFaults", minor - before.minor);
        used.addProperty("majorFaults", major - before.major);
        if (written >= 0 && before.written >= 0) {
            used.addProperty("written", written - before.written);
        }
        used.addProperty("gcs", collections - before.collections);
        used.addProperty("gcPauseNs", (collectionMs - before.collectionMs) * 1_000_000);
        return used;
    }
}
