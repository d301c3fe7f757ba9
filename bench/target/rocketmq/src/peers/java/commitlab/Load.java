package commitlab;

import java.util.Random;

/** The messages of a job. Load in bench/benchtest defines their order, keys and topics. */
record Load(int bodyBytes, int batch, int queues, int messages, boolean hasKeys) {
    static final int QUEUES_PER_TOPIC = 4;

    static String topic(int queue) {
        return "t" + queue / QUEUES_PER_TOPIC;
    }

    static String key(int message) {
        return "k" + message;
    }

    int queueOf(int message) {
        return message / batch % queues;
    }

    int queueLength() {
        return messages / queues;
    }

    byte[] newBody() {
        byte[] body = new byte[bodyBytes];
        new Random(1).nextBytes(body);
        return body;
    }
}
