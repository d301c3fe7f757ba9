package commitlab;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.rocketmq.store.AppendMessageResult;

/**
 * The dispatch scenario, which measures the time from the start of a put until the message is
 * readable by queue and by key. The store's dispatch thread notes when that happens, so delays of
 * the worker do not affect the result. The operations are "follow", "append" and "readable".
 */
final class BenchFollow extends BenchAppend {
    private static final int APPEND = 1;
    private static final int READABLE = 2;

    private final BenchDispatchWatch watch = new BenchDispatchWatch();
    private final List<Queue<Long>> latencies = new ArrayList<>(); // by worker; not yet recorded

    BenchFollow(BenchPlan plan, Path dir, int fileBytes) {
        super(plan, dir, fileBytes);
        for (int i = 0; i < plan.workers; i++) {
            latencies.add(new ConcurrentLinkedQueue<>());
        }
    }

    @Override
    BenchStore open(BenchPlan plan, Path dir, int fileBytes) throws Exception {
        return BenchStore.load(plan, dir, fileBytes).start(watch);
    }

    @Override
    public void op(BenchWorker w) throws Exception {
        long start = System.nanoTime();
        AppendMessageResult r = put(w.id);
        w.observe(APPEND, System.nanoTime() - start);
        watch.add(r, at -> latencies.get(w.id).add(at - start));
        record(w);
    }

    private void record(BenchWorker w) {
        for (Long ns; (ns = latencies.get(w.id).poll()) != null; ) {
            w.observe(READABLE, ns);
        }
    }

    @Override
    public boolean finish(BenchWorker w) {
        boolean done = watch.isIdle();
        record(w);
        return done;
    }
}
