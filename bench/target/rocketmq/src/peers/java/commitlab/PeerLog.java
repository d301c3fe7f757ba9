package commitlab;

import java.nio.ByteBuffer;
import java.util.function.Consumer;

/** The calls that the jobs need from a store. */
interface PeerLog {
    /** Writes the batch that starts with the message number first. It may wait in memory for more. */
    void append(int queue, int first) throws Exception;

    /** Writes the messages that wait in memory. */
    default void drain() throws Exception {}

    /** Waits until all written messages are readable and on disk. */
    void flush() throws Exception;

    /** Passes the bodies of some messages from an offset to a handler, and returns the next offset. */
    long read(int queue, long offset, Consumer<ByteBuffer> handler) throws Exception;

    /** Reports whether a lookup finds the key of a message. */
    default boolean contains(int message) {
        throw new UnsupportedOperationException("this log has no index of keys");
    }

    void close() throws Exception;
}
