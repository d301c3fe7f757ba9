package commitlab;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.rocketmq.store.QueryMessageResult;

/** Looks up retained messages of the broker scenario by their unique keys, at the plan's rate. */
final class BenchBrokerLookups {
    private static final int THREADS = 8;
    private static final int SAMPLE_EVERY = 64;

    private record Key(long sequence, long offset) { }

    private final BenchBroker broker;
    private final List<Key> keys = new ArrayList<>(); // a sample of the visible messages; guarded by itself
    private final AtomicLong offered = new AtomicLong();
    private final AtomicLong next = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicInteger running = new AtomicInteger();

    BenchBrokerLookups(BenchBroker broker) {
        this.broker = broker;
    }

    /** Offers a message that has become visible at the given commit log offset. */
    void offer(long sequence, long offset) {
        if (offered.getAndIncrement() % SAMPLE_EVERY == 0) {
            synchronized (keys) {
                keys.add(new Key(sequence, offset));
            }
        }
    }

    void dropBefore(long offset) {
        synchronized (keys) {
            keys.removeIf(key -> key.offset < offset);
        }
    }

    void start() {
        SplittableRandom seeds = new SplittableRandom(broker.plan.workload.seed.longValue());
        for (int i = 0; i < THREADS && broker.plan.broker.lookupsPerSecond > 0; i++) {
            SplittableRandom random = seeds.split();
            running.incrementAndGet();
            broker.act("lookup", () -> run(random));
        }
    }

    boolean isDone() {
        return running.get() == 0;
    }

    long bytes() {
        return bytes.get();
    }

    private void run(SplittableRandom random) {
        BenchPhases phases = broker.load.phases;
        while (true) {
            // A random time within its period keeps a lookup from always coinciding with puts.
            long due = (long) ((next.getAndIncrement() + random.nextDouble()) / broker.plan.broker.lookupsPerSecond * 1e9);
            if (due >= phases.end || !broker.sleepUntil(due)) {
                running.decrementAndGet();
                return;
            }
            Key key;
            synchronized (keys) {
                key = keys.isEmpty() ? null : keys.get(random.nextInt(keys.size()));
            }
            if (key != null) {
                lookUp(key);
                phases.record("lookup", due, broker.load.now() - due);
            }
        }
    }

    /** The message may be missing only if retention has deleted it since it was picked. */
    private void lookUp(Key want) {
        String topic = broker.messages.topic(broker.messages.queueOf(want.sequence));
        String key = broker.messages.key(want.sequence);
        // RocketMQ's index compares only hashes. After a collision the first result may be another
        // message, and the caller has to ask for more results.
        if (!finds(topic, key, want, 1) && !finds(topic, key, want, 64) && want.offset >= broker.retention.deleted()) {
            throw new IllegalStateException("key " + key + " of topic " + topic + " was not found, want the message at offset " + want.offset);
        }
    }

    private boolean finds(String topic, String key, Key want, int limit) {
        QueryMessageResult r = broker.store.store.queryMessage(topic, key, limit, 0, Long.MAX_VALUE);
        try {
            for (ByteBuffer record : r.getMessageBufferList()) {
                if (broker.messages.verify(record).sequence() == want.sequence) {
                    bytes.addAndGet(record.limit());
                    return true;
                }
            }
            return false;
        } finally {
            r.release();
        }
    }
}
