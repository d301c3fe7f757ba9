package commitlab;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.rocketmq.common.message.Message;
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
 * RocketMQ's store with its defaults, but without timers and compaction. As in a broker, a read
 * neither verifies nor decodes a message. Encoding a batch, a task of the client, is included.
 */
final class RocketMQLog implements PeerLog {
    private static final InetSocketAddress HOST = new InetSocketAddress("127.0.0.1", 1); // only stored
    private static final int PULL_MESSAGES = 32; // the default of a consumer
    private static final int BODY_SIZE_POSITION = 84; // in a record with IPv4 addresses

    private final DefaultMessageStore store;
    private final Load load;
    private final byte[] body;
    private final String[] topics; // by queue

    RocketMQLog(String dir, Load load, Arrivals arrivals) throws Exception {
        this.load = load;
        body = load.newBody();
        topics = new String[load.queues()];
        Arrays.setAll(topics, Load::topic);

        MessageStoreConfig config = new MessageStoreConfig();
        config.setStorePathRootDir(dir);
        config.setHaListenPort(0); // any free port
        config.setTimerWheelEnable(false);
        config.setEnableCompaction(false);
        store = Generation.open(config, (topic, queueId, offset, tags, time, filter, properties) ->
                arrivals.announce(Integer.parseInt(topic, 1, topic.length(), 10) * Load.QUEUES_PER_TOPIC + queueId));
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
        message.setKeys(Load.key(number));
        message.setPropertiesString(MessageDecoder.messageProperties2String(message.getProperties()));
        return store.asyncPutMessage(message).get();
    }

    private PutMessageResult putBatch(int queue, int first) throws Exception {
        List<Message> messages = new ArrayList<>(load.batch());
        for (int i = 0; i < load.batch(); i++) {
            Message message = new Message();
            message.setBody(body);
            message.setKeys(Load.key(first + i));
            messages.add(message);
        }
        MessageExtBatch batch = new MessageExtBatch();
        address(batch, queue);
        batch.setBody(MessageDecoder.encodeMessages(messages));
        return store.asyncPutMessages(batch).get();
    }

    private void address(MessageExtBrokerInner message, int queue) {
        message.setTopic(topics[queue]);
        message.setQueueId(queue % Load.QUEUES_PER_TOPIC);
        message.setBornHost(HOST);
        message.setStoreHost(HOST);
    }

    @Override
    public void flush() throws InterruptedException {
        Stores.awaitDispatch(store);
        while (store.flush() < store.getMaxPhyOffset()) {
            // Each call flushes at most one file.
        }
    }

    @Override
    public long read(int queue, long offset) {
        GetMessageResult result =
                store.getMessage("bench", topics[queue], queue % Load.QUEUES_PER_TOPIC, offset, PULL_MESSAGES, null);
        for (ByteBuffer record : result.getMessageBufferList()) {
            load.checkBody(record.getInt(record.position() + BODY_SIZE_POSITION));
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
