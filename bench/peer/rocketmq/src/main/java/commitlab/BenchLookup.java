package commitlab;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.apache.rocketmq.store.QueryMessageResult;

/** The lookup scenario, which finds a random message by its unique key and copies it. */
final class BenchLookup extends BenchFilled {
    private static final int ROOM_BYTES = 8 << 20;

    private final byte[][] copies;
    private final Stored[] asked; // by worker
    private final int[] checksums; // by worker; keeps the JIT from removing the key reads

    BenchLookup(BenchPlan plan, Path dir) {
        super(plan, dir);
        copies = new byte[plan.workers][ROOM_BYTES];
        asked = new Stored[plan.workers];
        checksums = new int[plan.workers];
    }

    /**
     * Chooses a random message and reads its key into the CPU cache. A real caller would have the
     * key in cache too, so the measurement should not include that cache miss.
     */
    @Override
    public void prepare(BenchWorker w) {
        Stored wanted = put.get(w.random.nextInt(put.size()));
        int sum = 0;
        for (int i = 0; i < wanted.key().length(); i++) {
            sum ^= wanted.key().charAt(i);
        }
        for (int i = 0; i < wanted.topic().length(); i++) {
            sum ^= wanted.topic().charAt(i);
        }
        checksums[w.id] ^= sum;
        asked[w.id] = wanted;
    }

    @Override
    public void op(BenchWorker w) {
        Stored wanted = asked[w.id];
        // RocketMQ's index compares only hashes. After a collision the first result may be another
        // message, and the caller has to ask for more results.
        if (!finds(wanted, 1, copies[w.id]) && !finds(wanted, 64, copies[w.id])) {
            throw new IllegalStateException("key " + wanted.key() + " did not return the message at offset " + wanted.offset());
        }
    }

    private boolean finds(Stored wanted, int most, byte[] copy) {
        QueryMessageResult r = store.store.queryMessage(wanted.topic(), wanted.key(), most, 0, Long.MAX_VALUE);
        try {
            for (ByteBuffer found : r.getMessageBufferList()) {
                found.get(0, copy, 0, found.limit());
                if (found.getLong(BenchMessages.PHYSICAL_OFFSET_AT) == wanted.offset()) {
                    return true;
                }
            }
            return false;
        } finally {
            r.release();
        }
    }
}
