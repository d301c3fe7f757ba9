package commitlab;

import java.util.PriorityQueue;
import org.apache.rocketmq.store.AppendMessageResult;
import org.apache.rocketmq.store.CommitLogDispatcher;
import org.apache.rocketmq.store.DispatchRequest;

/**
 * Reports when puts become visible. It is the store's last dispatcher, so it sees each message
 * after the consume queue and the index have. It keeps every put until then, however far dispatch
 * lags. Any thread may use it.
 */
final class BenchDispatchWatch implements CommitLogDispatcher {
    /** Receives the System.nanoTime at which a put became visible. It must not block. */
    interface Visible {
        void at(long nanoTime);
    }

    private record Put(long end, Visible visible) { }

    // Guarded by this.
    private final PriorityQueue<Put> waiting = new PriorityQueue<>((a, b) -> Long.compare(a.end, b.end));
    private long passedAt;
    private volatile long passed;

    /** Starts to watch a put, which may already be visible. */
    synchronized void add(AppendMessageResult put, Visible visible) {
        long end = put.getWroteOffset() + put.getWroteBytes();
        if (end <= passed) {
            visible.at(passedAt);
        } else {
            waiting.add(new Put(end, visible));
        }
    }

    @Override
    public synchronized void dispatch(DispatchRequest request) {
        passedAt = System.nanoTime();
        passed = request.getCommitLogOffset() + request.getMsgSize();
        while (!waiting.isEmpty() && waiting.peek().end <= passed) {
            waiting.remove().visible.at(passedAt);
        }
    }

    /** Returns the commit log offset after the last dispatched message. */
    long passed() {
        return passed;
    }

    /** Returns whether all watched puts are visible. */
    synchronized boolean isIdle() {
        return waiting.isEmpty();
    }
}
