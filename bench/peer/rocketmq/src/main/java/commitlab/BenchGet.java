package commitlab;

import static commitlab.BenchMessages.BODY_AT;
import static commitlab.BenchMessages.QUEUE_OFFSET_AT;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.rocketmq.store.GetMessageResult;
import org.apache.rocketmq.store.GetMessageStatus;

/**
 * The get scenario, which reads up to 32 consecutive messages of a queue from a random offset and
 * copies their bodies.
 */
final class BenchGet extends BenchFilled {
    private static final int MESSAGES = 32;

    private final List<Queue> queues = new ArrayList<>();
    private final byte[][] bodies; // by worker; grows to the largest body

    private record Queue(String topic, int id, long messages) { }

    BenchGet(BenchPlan plan, Path dir) {
        super(plan, dir);
        bodies = new byte[plan.workers][0];
    }

    @Override
    public void setUp() throws Exception {
        super.setUp();
        Map<List<Object>, Queue> all = new LinkedHashMap<>();
        for (Stored m : put) {
            all.put(List.of(m.topic(), m.queue()), new Queue(m.topic(), m.queue(), m.queueOffset() + 1));
        }
        queues.addAll(all.values());
    }

    @Override
    public void op(BenchWorker w) {
        Queue q = queues.get(w.random.nextInt(queues.size()));
        long from = w.random.nextLong(q.messages());
        GetMessageResult r = store.store.getMessage("bench", q.topic(), q.id(), from, MESSAGES, null);
        try {
            if (r.getStatus() != GetMessageStatus.FOUND) {
                throw new IllegalStateException("get " + q + " from " + from + ": " + r.getStatus());
            }
            // The engine parses each record, so read the same bytes: the header, and the topic and
            // the length of the properties, which follow the body.
            for (ByteBuffer record : r.getMessageBufferList()) {
                int bodyBytes = record.getInt(BODY_AT - 4);
                int topicAt = BODY_AT + bodyBytes;
                int propertiesAt = topicAt + 1 + record.get(topicAt);
                if (record.getLong(QUEUE_OFFSET_AT) != from++ || propertiesAt + 2 + record.getShort(propertiesAt) != record.getInt(0)) {
                    throw new IllegalStateException("get " + q + ": wrong record at offset " + (from - 1));
                }
                if (bodies[w.id].length < bodyBytes) {
                    bodies[w.id] = new byte[bodyBytes];
                }
                record.get(BODY_AT, bodies[w.id], 0, bodyBytes);
            }
        } finally {
            r.release();
        }
    }
}
