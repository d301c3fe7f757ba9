package commitlab;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLongArray;
import org.apache.rocketmq.store.MessageArrivingListener;

/**
 * Records when recent messages became readable. The store calls this listener from its dispatch
 * thread after it has updated the consume queue and the index. Any thread may call {@link #when}.
 */
final class BenchArrivals implements MessageArrivingListener {
    private static final int MAX_KNOWN = 1 << 14; // per queue; a power of two

    // By topic; fixed after construction.
    private final Map<String, Queue[]> queues = new HashMap<>();

    /**
     * A ring buffer. Slot n modulo its length holds the arrival time of queue offset n, and n + 1.
     */
    private static final class Queue {
        final AtomicLongArray at = new AtomicLongArray(MAX_KNOWN);
        final AtomicLongArray next = new AtomicLongArray(MAX_KNOWN);
    }

    BenchArrivals(BenchPlan.Workload workload) {
        for (int topic = 0; topic < workload.topics; topic++) {
            Queue[] all = new Queue[workload.queues];
            for (int id = 0; id < all.length; id++) {
                all[id] = new Queue();
            }
            queues.put(BenchMessages.topic(topic), all);
        }
    }

    @Override
    public void arriving(String topic, int queueId, long next, long tagsCode, long storeTime, byte[] filter, Map<String, String> properties) {
        Queue q = queues.get(topic)[queueId];
        int i = (int) ((next - 1) % MAX_KNOWN);
        q.at.lazySet(i, System.nanoTime());
        q.next.lazySet(i, next);
    }

    /**
     * Returns the System.nanoTime at which a message became readable, or 0 if it is not readable
     * yet. If the message's slot has been reused, the result is a later time.
     */
    long when(String topic, int queueId, long offset) {
        Queue q = queues.get(topic)[queueId];
        int i = (int) (offset % MAX_KNOWN);
        return q.next.get(i) > offset ? q.at.get(i) : 0;
    }
}
