package commitlab;

import static commitlab.BenchWorkload.below;
import static commitlab.BenchWorkload.mix;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.apache.rocketmq.common.message.MessageDecoder;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageExtBatch;

/**
 * Generates and verifies the messages of the broker scenario, exactly as workload.BrokerMessages
 * does in Go. Queues are numbered from 0, topic by topic. This class is immutable.
 */
final class BenchBrokerMessages {
    // Byte positions within a body. It starts with a CRC-32C of the rest.
    private static final int ORDINAL_AT = 4;
    private static final int PRODUCER_AT = 8;
    private static final int SEQUENCE_AT = 16;
    private static final int DUE_AT = 24;
    private static final int MIN_BODY_BYTES = 32;
    private static final int BATCHED_BODY_AT = 20; // within a message that a client has encoded

    final int queues;
    final int streamsPerQueue;
    final int streamsPerTag;
    private final BenchPlan plan;
    private final BenchMessages base;
    private final double[] shares; // cumulative share of each topic

    /** Identifies a message that was read. */
    record Stamp(long sequence, int stream, int ordinal, long due, boolean delayed) { }

    BenchBrokerMessages(BenchPlan plan) {
        this.plan = plan;
        base = new BenchMessages(plan.workload, true);
        queues = plan.workload.topics * plan.workload.queues;
        streamsPerTag = plan.workers * (plan.broker.delayed > 0 ? 2 : 1);
        streamsPerQueue = streamsPerTag * Math.max(plan.workload.tags, 1);
        shares = new double[plan.workload.topics];
        Arrays.setAll(shares, i -> Math.pow(i + 1, -plan.broker.skew) + (i > 0 ? shares[i - 1] : 0));
    }

    String topic(int queue) {
        return base.topics[queue / plan.workload.queues];
    }

    int queueId(int queue) {
        return queue % plan.workload.queues;
    }

    String key(long sequence) {
        return BenchMessages.uniqueKey(base.workload.hash(0, sequence));
    }

    int queueOf(long sequence) {
        long h = mix(base.workload.hash(0, sequence / plan.broker.batch) ^ 1);
        if (plan.broker.skew == 0) {
            return (int) below(h >>> 32, queues);
        }
        int topic = Arrays.binarySearch(shares, fraction(h) * shares[shares.length - 1]);
        return (topic < 0 ? ~topic : topic) * plan.workload.queues + (int) below(h & 0xffffffffL, plan.workload.queues);
    }

    private static double fraction(long bits) {
        return (bits >>> 32) / 0x1p32;
    }

    private boolean isDelayed(long sequence) {
        return fraction(mix(base.workload.hash(0, sequence) ^ 0xfd)) < plan.broker.delayed;
    }

    private int streamOf(long sequence, int producer) {
        int tag = (int) below(mix(base.workload.hash(0, sequence) ^ 2) >>> 32, plan.workload.tags);
        return queueOf(sequence) * streamsPerQueue + tag * streamsPerTag + producer + (isDelayed(sequence) ? plan.workers : 0);
    }

    /**
     * Reads the whole body of a commit log record and returns its stamp. Throws
     * IllegalStateException if the body is corrupt.
     */
    Stamp verify(ByteBuffer record) {
        int size = record.getInt(BenchMessages.BODY_AT - 4);
        if (size < MIN_BODY_BYTES || size > record.limit() - BenchMessages.BODY_AT) {
            throw new IllegalStateException("the body has an impossible size of " + size + " bytes");
        }
        ByteBuffer body = record.slice(BenchMessages.BODY_AT, size);
        CRC32C crc = new CRC32C();
        crc.update(body.position(ORDINAL_AT));
        if ((int) crc.getValue() != body.getInt(0)) {
            throw new IllegalStateException("the body does not match its checksum");
        }
        long sequence = body.getLong(SEQUENCE_AT);
        return new Stamp(sequence, streamOf(sequence, body.getInt(PRODUCER_AT)), body.getInt(ORDINAL_AT), body.getLong(DUE_AT), isDelayed(sequence));
    }

    /** Generates the puts of one producer. Only one thread may use it at a time. */
    final class Producer {
        private final int id;
        private final BenchMessages.Generator generator = base.generator(0);
        private final CRC32C crc = new CRC32C();
        private final int[] bodyAt = new int[plan.broker.batch]; // within the body of message
        private final int[] bodyBytes = new int[plan.broker.batch];
        private final int[] stream = new int[plan.broker.batch];

        // The prepared put:
        MessageExt message; // a message or a batch, without its queue; null if none is prepared
        long sequence; // of the last message
        int queue;
        boolean delayed;

        Producer(int id) {
            this.id = id;
        }

        /** Generates put number n, counted over all producers. */
        void prepare(long n) {
            ByteArrayOutputStream batch = stream.length > 1 ? new ByteArrayOutputStream() : null;
            for (int i = 0; i < stream.length; i++) {
                sequence = n * stream.length + i;
                message = generator.at(sequence);
                stream[i] = streamOf(sequence, id);
                bodyBytes[i] = message.getBody().length;
                if (batch != null) {
                    bodyAt[i] = batch.size() + BATCHED_BODY_AT;
                    batch.writeBytes(MessageDecoder.encodeMessage(message));
                }
            }
            queue = queueOf(sequence);
            delayed = isDelayed(sequence);
            if (delayed) {
                message.setDelayTimeLevel(1);
            }
            if (batch != null) {
                message = BenchMessages.addressed(new MessageExtBatch());
                message.setBody(batch.toByteArray());
            }
        }

        /**
         * Completes the prepared put and returns it. The array sent holds the last ordinal of each
         * stream and is updated. Producers may share it, because each has its own streams.
         */
        MessageExt seal(long due, int[] sent) {
            MessageExt sealed = message;
            message = null;
            ByteBuffer bytes = ByteBuffer.wrap(sealed.getBody());
            for (int i = 0; i < stream.length; i++) {
                int at = bodyAt[i];
                bytes.putInt(at + ORDINAL_AT, ++sent[stream[i]]).putInt(at + PRODUCER_AT, id).putLong(at + DUE_AT, due);
                crc.reset();
                crc.update(bytes.array(), at + ORDINAL_AT, bodyBytes[i] - ORDINAL_AT);
                bytes.putInt(at, (int) crc.getValue());
            }
            return sealed;
        }
    }
}
