package commitlab;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.rocketmq.store.ConsumeQueueExt;
import org.apache.rocketmq.store.GetMessageResult;
import org.apache.rocketmq.store.MessageFilter;

/**
 * A consumer group of the broker scenario. Its consumers take a queue with unread messages, read
 * once, and put the queue back if it has more. A tailing group is woken by each arrival. A lagging
 * group starts with all its queues, and is done with a queue when it has reached the queue's end.
 */
final class BenchBrokerGroup {
    private static final int MESSAGES_PER_READ = 32;
    private static final int STOP = -1; // in ready
    /** Marks a stream that the group joined in the middle, or that retention has shortened. */
    private static final int ANY_ORDINAL = -1;

    private final BenchBroker broker;
    private final BenchBrokerMessages messages;
    private final BenchPlan.Group spec;
    private final boolean tailing;
    private final int queues;
    private final int streams; // that the group receives from each queue
    private final MessageFilter filter; // null without tags

    private final BlockingQueue<Integer> ready = new LinkedBlockingQueue<>();
    private final AtomicIntegerArray claimed; // by queue; 1 if it is in ready or being read
    private final AtomicInteger unread = new AtomicInteger(); // the number of such queues
    private final AtomicLongArray next; // by queue; the offset of the next message to read
    private int[] ordinal; // the last one received in each stream; written by the queue's consumer
    private volatile boolean active; // the group's positions have been set
    private volatile long ended = Long.MAX_VALUE; // when a lagging group caught up
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong expired = new AtomicLong();

    /** Selects messages by the hash of their tag, as a broker does. */
    private record Tags(Set<Long> codes) implements MessageFilter {
        @Override
        public boolean isMatchedByConsumeQueue(Long code, ConsumeQueueExt.CqExtUnit extension) {
            return codes.contains(code);
        }

        @Override
        public boolean isMatchedByCommitLog(ByteBuffer record, Map<String, String> properties) {
            return true;
        }
    }

    BenchBrokerGroup(BenchBroker broker, BenchPlan.Group spec) {
        this.broker = broker;
        this.spec = spec;
        messages = broker.messages;
        tailing = spec.lagBytes == 0;
        queues = spec.topics * broker.plan.workload.queues;
        streams = spec.tags > 0 ? spec.tags * messages.streamsPerTag : messages.streamsPerQueue;
        filter = spec.tags == 0 ? null
            : new Tags(IntStream.range(0, spec.tags).mapToObj(i -> (long) ("tag-" + i).hashCode()).collect(Collectors.toSet()));
        claimed = new AtomicIntegerArray(queues);
        next = new AtomicLongArray(queues);
    }

    /** Starts the consumers. It is called while there are no puts. */
    void start() {
        ordinal = broker.sent.clone();
        for (int i = 0; i < spec.consumers; i++) {
            broker.act("consumer group " + spec.name, this::consume);
        }
        if (tailing) {
            IntStream.range(0, queues).forEach(queue -> next.set(queue, broker.visible.get(queue)));
            active = true;
        } else if (broker.load.phases.catchUp < broker.load.phases.end) {
            broker.act("consumer group " + spec.name, this::beginCatchUp);
        }
    }

    void stop() {
        for (int i = 0; i < spec.consumers; i++) {
            ready.add(STOP);
        }
    }

    boolean isIdle() {
        return unread.get() == 0;
    }

    /** Traffic is spread evenly over time, so a fraction of the log is that fraction of a queue. */
    private void beginCatchUp() {
        if (!broker.sleepUntil(broker.load.phases.catchUp)) {
            return;
        }
        double share = Math.min((double) spec.lagBytes / broker.held(), 1);
        unread.addAndGet(queues);
        for (int queue = 0; queue < queues; queue++) {
            long first = broker.store.store.getMinOffsetInQueue(messages.topic(queue), messages.queueId(queue));
            long end = broker.visible.get(queue);
            jump(queue, end - (long) (share * (end - first)));
            ready.add(queue);
        }
        active = true;
    }

    private void jump(int queue, long offset) {
        next.set(queue, offset);
        Arrays.fill(ordinal, queue * messages.streamsPerQueue, queue * messages.streamsPerQueue + streams, ANY_ORDINAL);
    }

    /** Hands a queue with a new message to the consumers of a tailing group. */
    void wake(int queue) {
        if (tailing && queue < queues && active && claimed.compareAndSet(queue, 0, 1)) {
            unread.incrementAndGet();
            ready.add(queue);
        }
    }

    private void consume() throws InterruptedException {
        BenchPhases phases = broker.load.phases;
        for (int queue; (queue = ready.take()) != STOP; ) {
            if (spec.bytesPerSecond > 0) {
                broker.sleepUntil(Math.min(phases.catchUp + (long) (bytes.get() * 1e9 / spec.bytesPerSecond), phases.end));
            }
            boolean over = broker.stopped || !tailing && broker.load.now() >= phases.end;
            if (!over) {
                read(queue);
            }
            claimed.set(queue, 0); // before looking for more messages, so that no arrival is missed
            if (!over && behind(queue) > 0 && claimed.compareAndSet(queue, 0, 1)) {
                ready.add(queue);
            } else if (unread.decrementAndGet() == 0 && !tailing) {
                ended = broker.load.now();
            }
        }
    }

    private long behind(int queue) {
        return Math.max(broker.visible.get(queue) - next.get(queue), 0);
    }

    /** Reads the next messages of a queue and verifies them. */
    private void read(int queue) {
        long offset = next.get(queue);
        GetMessageResult r = broker.store.store.getMessage(spec.name, messages.topic(queue), messages.queueId(queue), offset, MESSAGES_PER_READ, filter);
        try {
            if (r.getNextBeginOffset() - offset > r.getMessageCount() && isDeleted(queue, offset)) {
                skipDeleted(queue, offset, r.getMaxOffset());
                return;
            }
            for (ByteBuffer record : r.getMessageBufferList()) {
                offset = record.getLong(BenchMessages.QUEUE_OFFSET_AT);
                receive(queue, messages.verify(record));
            }
            bytes.addAndGet(r.getBufferTotalSize());
            next.set(queue, r.getNextBeginOffset());
        } catch (IllegalStateException e) {
            throw new IllegalStateException(name(queue) + ": offset " + offset + ": " + e.getMessage());
        } finally {
            r.release();
        }
    }

    private void receive(int queue, BenchBrokerMessages.Stamp s) {
        int first = queue * messages.streamsPerQueue;
        if (s.stream() < first || s.stream() >= first + streams) {
            throw new IllegalStateException("message " + s.sequence() + " was sent to another queue or does not match the filter");
        }
        int last = ordinal[s.stream()];
        if (s.ordinal() != last + 1 && last != ANY_ORDINAL) {
            throw new IllegalStateException("a message was lost, repeated or reordered: got number " + s.ordinal() + " of its producer, want number " + (last + 1));
        }
        ordinal[s.stream()] = s.ordinal();
        if (tailing && !s.delayed()) {
            broker.load.phases.record("end_to_end", s.due(), broker.load.now() - s.due());
        }
    }

    /**
     * Returns whether retention has deleted a message. The queue's minimum offset is unreliable,
     * because the store updates it only some time after it has begun to skip such messages.
     */
    private boolean isDeleted(int queue, long offset) {
        return broker.store.store.getCommitLogOffsetInQueue(messages.topic(queue), messages.queueId(queue), offset) < broker.retention.deleted();
    }

    /** Moves the group from a deleted message to the first retained one, or to end. */
    private void skipDeleted(int queue, long offset, long end) {
        long first = offset + 1;
        while (first < end) {
            long middle = (first + end) >>> 1;
            if (isDeleted(queue, middle)) {
                first = middle + 1;
            } else {
                end = middle;
            }
        }
        expired.addAndGet(first - offset);
        jump(queue, first);
    }

    private String name(int queue) {
        return "queue " + messages.topic(queue) + "/" + messages.queueId(queue);
    }

    /** Adds the group's totals and its current backlog, under the names of result.Traffic. */
    void addTraffic(Map<String, Long> totals) {
        if (!active) {
            return;
        }
        long backlog = IntStream.range(0, queues).mapToLong(this::behind).sum();
        totals.merge("backlog_bytes", (long) (backlog * broker.plan.broker.recordBytes), Long::sum);
        totals.merge("expired", expired.get(), Long::sum);
        totals.merge(tailing ? "tail_bytes" : "catchup_bytes", bytes.get(), Long::sum);
        if (!tailing) {
            BenchPhases phases = broker.load.phases;
            totals.merge("catchup_ns", Math.min(Math.min(broker.load.now(), phases.end), ended) - phases.catchUp, Long::max);
        }
    }

    /**
     * Checks that the group has received the last message of each stream in the queues that it has
     * read to the end. The producers and consumers must have stopped.
     */
    void verifyEnd() {
        for (int queue = 0; active && queue < queues; queue++) {
            for (int i = 0; i < streams && (tailing || behind(queue) == 0); i++) {
                int stream = queue * messages.streamsPerQueue + i;
                if (ordinal[stream] != broker.sent[stream] && ordinal[stream] != ANY_ORDINAL) {
                    throw new IllegalStateException("consumer group " + spec.name + ": " + name(queue)
                        + ": the last message of a producer was number " + ordinal[stream] + ", want number " + broker.sent[stream]);
                }
            }
        }
    }
}
