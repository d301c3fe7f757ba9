package commitlab;

import java.nio.ByteBuffer;
import java.util.concurrent.ThreadLocalRandom;

/** The steps of the jobs on an open log. Step in bench/benchtest says what each one does. */
record Steps(PeerLog log, Load load, ByteBuffer body) {
    void write() throws Exception {
        for (int first = 0; first < load.messages(); first += load.batch()) {
            log.append(load.queueOf(first), first);
        }
        log.drain();
        log.flush();
    }

    void replay() throws Exception {
        for (int queue = 0; queue < load.queues(); queue++) {
            for (long offset = 0; offset < load.queueLength(); ) {
                offset = readExisting(queue, offset);
            }
        }
    }

    void find(int lookups) {
        for (int i = 0; i < lookups; i++) {
            int message = ThreadLocalRandom.current().nextInt(load.messages());
            if (!log.contains(message)) {
                throw new IllegalStateException("key " + Load.key(message) + " was not found");
            }
        }
    }

    void resume() throws Exception {
        readExisting(load.queues() - 1, load.queueLength() - 1);
        log.append(load.queues() - 1, load.messages());
        log.drain();
    }

    void close() throws Exception {
        log.close();
        System.gc(); // so that the next job does not collect this one's garbage
    }

    private long readExisting(int queue, long offset) throws Exception {
        long next = log.read(queue, offset, this::checkBody);
        if (next <= offset) {
            throw new IllegalStateException("message " + offset + " of queue " + queue + " is missing");
        }
        return next;
    }

    private void checkBody(ByteBuffer got) {
        if (!got.equals(body)) {
            throw new IllegalStateException("got a body of " + got.remaining() + " bytes that was not written");
        }
    }
}
