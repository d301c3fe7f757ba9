package commitlab;

import java.nio.file.Path;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.store.AppendMessageResult;

/**
 * The dispatch scenario, which measures the time from the start of a put until the message is
 * readable by queue and by key. The store's dispatch thread records when that happens, so delays of
 * the worker do not affect the result. The operations are "follow", "append" and "readable".
 */
final class BenchFollow extends BenchAppend {
    private static final int APPEND = 1;
    private static final int READABLE = 2;
    private static final int MAX_PENDING = 1 << 14; // per worker; a power of two

    private final BenchArrivals arrivals;
    private final Pending[] pending;

    /**
     * A ring buffer of messages awaiting dispatch. While it is full, new messages are not tracked.
     */
    private static final class Pending {
        final String[] topic = new String[MAX_PENDING];
        final int[] queue = new int[MAX_PENDING];
        final long[] offset = new long[MAX_PENDING]; // queue offset
        final long[] at = new long[MAX_PENDING]; // start time of the put
        long head;
        long tail;
    }

    BenchFollow(BenchPlan plan, Path dir, int fileBytes) {
        super(plan, dir, fileBytes);
        arrivals = new BenchArrivals(plan.workload);
        pending = new Pending[plan.workers];
        for (int i = 0; i < pending.length; i++) {
            pending[i] = new Pending();
        }
    }

    @Override
    BenchStore open(BenchPlan plan, Path dir, int fileBytes) throws Exception {
        return BenchStore.open(plan, dir, fileBytes, arrivals);
    }

    @Override
    public void op(BenchWorker w) throws Exception {
        long start = w.now();
        long began = System.nanoTime();
        AppendMessageResult r = put(w.id);
        w.observe(APPEND, w.now() - start);
        Pending p = pending[w.id];
        if (p.tail - p.head < MAX_PENDING) {
            MessageExt message = last(w.id);
            int i = (int) (p.tail++ % MAX_PENDING);
            p.topic[i] = message.getTopic();
            p.queue[i] = message.getQueueId();
            p.offset[i] = r.getLogicsOffset();
            p.at[i] = began;
        }
        finish(w);
    }

    /** Records the dispatch latency of the messages that have become readable. */
    @Override
    public boolean finish(BenchWorker w) {
        Pending p = pending[w.id];
        for (; p.head < p.tail; p.head++) {
            int i = (int) (p.head % MAX_PENDING);
            long at = arrivals.when(p.topic[i], p.queue[i], p.offset[i]);
            if (at == 0) {
                return false;
            }
            w.observe(READABLE, at - p.at[i]);
        }
        return true;
    }
}
