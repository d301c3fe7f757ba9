package commitlab;

import com.google.gson.JsonObject;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import net.openhft.chronicle.bytes.BytesStore;
import net.openhft.chronicle.queue.ChronicleQueue;
import net.openhft.chronicle.queue.ExcerptAppender;
import net.openhft.chronicle.queue.ExcerptTailer;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueueBuilder;
import net.openhft.chronicle.wire.DocumentContext;

/**
 * An open Chronicle queue. It has default settings unless the plan sets blockSize or indexSpacing.
 */
final class ChronicleLog {
    private static final int HEADER_BYTES = 4; // per message

    final ChronicleQueue queue;
    private final BenchWorkload workload;
    private final AtomicLong stored = new AtomicLong();

    ChronicleLog(BenchPlan plan, Path dir) {
        SingleChronicleQueueBuilder builder = SingleChronicleQueueBuilder.binary(dir);
        plan.store.forEach((key, value) -> {
            switch (key) {
                case "blockSize" -> builder.blockSize(number(key, value));
                case "indexSpacing" -> builder.indexSpacing(number(key, value));
                default -> throw new IllegalArgumentException("setting " + key + ": want blockSize or indexSpacing");
            }
        });
        queue = builder.build();
        workload = new BenchWorkload(plan.workload);
    }

    private static int number(String key, String value) {
        try {
            return Integer.parseInt(value);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("setting " + key + "=" + value + ": want a number below 2^31");
        }
    }

    /**
     * Returns the bytes put since opening, excluding padding and the index. Safe for any thread.
     */
    long stored() {
        return stored.get();
    }

    JsonObject counters() {
        JsonObject counters = new JsonObject();
        counters.addProperty("storedBytes", stored());
        return counters;
    }

    /** Writes all bodies to out, in queue order. */
    void dump(OutputStream out) throws IOException {
        try (ExcerptTailer tailer = queue.createTailer()) {
            for (byte[] body = next(tailer); body != null; body = next(tailer)) {
                out.write(body);
            }
        }
    }

    /** Returns a copy of the next body, or null at the end of the queue. */
    private static byte[] next(ExcerptTailer tailer) {
        try (DocumentContext message = tailer.readingDocument()) {
            return message.isPresent() ? message.wire().bytes().toByteArray() : null;
        }
    }

    /** Puts the messages of one worker. Only one thread may use it at a time. */
    final class Writer {
        private final int worker;
        private final BenchWorkload.Bodies bodies;
        private final BenchSample sample = new BenchSample();
        private ExcerptAppender appender;
        private byte[] body;
        private BytesStore<?, ?> wrapped; // wraps body
        long acknowledged;

        Writer(int worker) {
            this.worker = worker;
            bodies = workload.bodies(worker);
        }

        /**
         * Generates the next message. Must be called on the thread that will put it. Does not
         * allocate if all bodies have the same size.
         */
        void prepare() {
            appender = queue.acquireAppender(); // thread-local
            byte[] next = bodies.at(acknowledged);
            if (next != body) {
                body = next;
                wrapped = BytesStore.wrap(next);
            }
        }

        /** Puts the prepared message and returns its index in the queue. */
        long put() {
            appender.writeBytes(wrapped);
            long index = appender.lastIndexAppended();
            sample.offer(acknowledged++, stored.getAndAdd(HEADER_BYTES + body.length), index);
            return index;
        }

        /** Reads back a sample of the messages and throws IllegalStateException if one differs. */
        void verify() {
            try (ExcerptTailer tailer = queue.createTailer()) {
                for (long[] put : sample.kept()) {
                    if (!tailer.moveToIndex(put[2]) || !Arrays.equals(next(tailer), bodies.at(put[0]))) {
                        throw new IllegalStateException("verify: index " + put[2] + " is not message " + put[0] + " of worker " + worker);
                    }
                }
            }
        }
    }
}
