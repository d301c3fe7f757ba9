package commitlab;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.function.Consumer;
import org.apache.rocketmq.common.message.MessageAccessor;
import org.apache.rocketmq.common.message.MessageDecoder;
import org.apache.rocketmq.common.message.MessageExtBatch;
import org.apache.rocketmq.common.message.MessageExtBrokerInner;
import org.apache.rocketmq.store.DefaultMessageStore;
import org.apache.rocketmq.store.GetMessageResult;
import org.apache.rocketmq.store.PutMessageResult;
import org.apache.rocketmq.store.PutMessageStatus;
import org.apache.rocketmq.store.QueryMessageResult;
import org.apache.rocketmq.store.config.MessageStoreConfig;

/**
 * RocketMQ's store without timers and compaction. It includes two tasks of RocketMQ's clients:
 * encoding a batch, and decoding each message that is read. They verify no checksum.
 */
final class RocketMQLog implements PeerLog {
    private static final InetSocketAddress HOST = new InetSocketAddress("127.0.0.1", 1); // only stored
    private static final int PULL_MESSAGES = 1024; // the most that a consumer can ask for

    private final DefaultMessageStore store;
    private final Load load;
    private final byte[] body;
    private final String[] topics; // by queue
    private byte[] encodedBatch = {}; // reused while the keys have the same length

    RocketMQLog(String dir, Load load) throws Exception {
        this.load = load;
        body = load.newBody();
        topics = new String[load.queues()];
        Arrays.setAll(topics, Load::topic);

        MessageStoreConfig config = new MessageStoreConfig();
        config.setStorePathRootDir(dir);
        config.setHaListenPort(0); // any free port
        config.setTimerWheelEnable(false);
        config.setEnableCompaction(false);
        config.setPutConsumeQueueDataByFileChannel(false); // saves a system call for each message
        config.setWriteWithoutMmap(load.bodyBytes() >= 64 << 10); // slower for small messages
        config.setFlushIntervalCommitLog(50); // keeps the disk busy
        config.setFlushIntervalConsumeQueue(60_000); // recovery rebuilds the queues
        config.setMaxTransferCountOnMessageInMemory(PULL_MESSAGES);
        config.setMaxTransferBytesOnMessageInMemory(4 << 20);
        config.setDiskFallRecorded(false);
        store = Generation.open(config, (topic, queueId, offset, tags, time, filter, properties) -> { });
        if (!store.load()) {
            throw new IllegalStateException(dir + ": the store failed to load");
        }
        store.start();
    }

    @Override
    public void append(int queue, int first) throws Exception {
        PutMessageResult result = load.batch() == 1 ? putOne(queue, first) : putBatch(queue, first);
        if (result.getPutMessageStatus() != PutMessageStatus.PUT_OK) {
            throw new IllegalStateException("put: " + result.getPutMessageStatus());
        }
    }

    private PutMessageResult putOne(int queue, int number) throws Exception {
        MessageExtBrokerInner message = new MessageExtBrokerInner();
        address(message, queue);
        message.setBody(body);
        MessageAccessor.setProperties(message, new HashMap<>()); // must exist, but only the string is stored
        message.setPropertiesString(properties(number));
        return store.asyncPutMessage(message).get();
    }

    private PutMessageResult putBatch(int queue, int first) throws Exception {
        MessageExtBatch batch = new MessageExtBatch();
        address(batch, queue);
        batch.setBody(encodeBatch(first));
        return store.asyncPutMessages(batch).get();
    }

    /** Returns what MessageDecoder.encodeMessages would, but copies each body only once. */
    private byte[] encodeBatch(int first) {
        byte[][] properties = new byte[load.batch()][];
        Arrays.setAll(properties, i -> properties(first + i).getBytes());
        int fixedBytes = 5 * Integer.BYTES + body.length + Short.BYTES, bytes = 0;
        for (byte[] p : properties) {
            bytes += fixedBytes + p.length;
        }
        if (encodedBatch.length != bytes) {
            encodedBatch = new byte[bytes];
        }
        ByteBuffer out = ByteBuffer.wrap(encodedBatch);
        for (byte[] p : properties) {
            int magic = 0, checksum = 0, flag = 0;
            out.putInt(fixedBytes + p.length).putInt(magic).putInt(checksum).putInt(flag);
            out.putInt(body.length).put(body).putShort((short) p.length).put(p);
        }
        return encodedBatch;
    }

    private String properties(int number) {
        return load.hasKeys() ? "KEYS\u0001k" + number + "\u0002" : "";
    }

    private void address(MessageExtBrokerInner message, int queue) {
        message.setTopic(topics[queue]);
        message.setQueueId(queue % Load.QUEUES_PER_TOPIC);
        message.setBornHost(HOST);
        message.setStoreHost(HOST);
    }

    @Override
    public void flush() throws InterruptedException {
        while (store.flush() < store.getMaxPhyOffset()) {
            // Each call flushes at most one file.
        }
        Stores.awaitDispatch(store);
    }

    @Override
    public long read(int queue, long offset, Consumer<ByteBuffer> handler) {
        GetMessageResult result =
                store.getMessage("bench", topics[queue], queue % Load.QUEUES_PER_TOPIC, offset, PULL_MESSAGES, null);
        for (ByteBuffer record : result.getMessageBufferList()) {
            handler.accept(ByteBuffer.wrap(MessageDecoder.clientDecode(record, true).getBody()));
        }
        result.release();
        return offset + result.getMessageCount();
    }

    @Override
    public boolean contains(int message) {
        QueryMessageResult result =
                store.queryMessage(topics[load.queueOf(message)], Load.key(message), 1, 0, Long.MAX_VALUE);
        result.release();
        return !result.getMessageBufferList().isEmpty();
    }

    @Override
    public void close() throws InterruptedException {
        Stores.awaitDispatch(store);
        Thread.currentThread().interrupt(); // ends the sleep of 3 s with which a shutdown begins
        store.shutdown();
        store.destroy(); // unmaps the files, which would otherwise keep their memory and disk space
    }
}
