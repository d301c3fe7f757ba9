package commitlab;

import com.google.gson.Gson;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The content of plan.json, which tells a peer what to measure. The Go package bench/peer documents
 * the fields and their units.
 */
final class BenchPlan {
    static final String SCHEMA = "commitlab.peer/1";

    String schema;
    String scenario;
    List<String> ops; // the primary operation comes first
    int workers;
    double ratePerSecond; // 0 for a closed loop
    long warmupNs;
    long durationNs;
    long drainNs;
    long tickNs;
    long outlierOverNs;
    int outlierLimit;
    BigInteger seed;
    String workerCpus; // a CPU list in taskset syntax; null if not pinned
    String serviceCpus;
    Workload workload;
    long maxBytes;
    String flush;
    String dispatch;
    Map<String, String> store;

    /** The description of the messages, which {@link BenchWorkload} generates. */
    static final class Workload {
        BigInteger seed = BigInteger.ZERO;
        String body;
        String compressible; // a ratio such as 2:1; null for incompressible bodies
        int topics = 1;
        int queues = 1;
        int tags;
        long keys;
        int keysPerMessage = 1;
        boolean uniqueKeys;
    }

    static BenchPlan read(Path file) throws IOException {
        BenchPlan plan = new Gson().fromJson(Files.readString(file), BenchPlan.class);
        if (plan == null || !SCHEMA.equals(plan.schema)) {
            throw new IOException(file + ": schema is " + (plan == null ? null : plan.schema) + ", want " + SCHEMA);
        }
        return plan;
    }

    /** Returns a plan that runs the same operations in a closed loop for lengthNs, as a warm-up. */
    BenchPlan warmUp(long lengthNs) {
        BenchPlan plan = new BenchPlan();
        plan.scenario = scenario;
        plan.ops = ops;
        plan.workers = workers;
        plan.durationNs = lengthNs;
        plan.drainNs = Math.max(drainNs, 30_000_000_000L); // a cold operation may take long
        plan.tickNs = tickNs;
        plan.outlierOverNs = outlierOverNs;
        plan.outlierLimit = outlierLimit;
        plan.seed = seed;
        plan.workload = workload;
        plan.maxBytes = Long.MAX_VALUE;
        plan.flush = flush;
        plan.dispatch = dispatch;
        plan.store = store;
        return plan;
    }

    boolean isClosed() {
        return ratePerSecond == 0;
    }

    boolean dispatches() {
        return "on".equals(dispatch);
    }

    /**
     * Returns the due time of operation n, in nanoseconds since the start of the run. It is
     * computed from n each time, so that rounding errors do not accumulate.
     */
    long due(long n) {
        double ns = n / ratePerSecond * 1e9;
        return ns >= Long.MAX_VALUE ? Long.MAX_VALUE : (long) ns;
    }
}
