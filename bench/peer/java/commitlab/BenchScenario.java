package commitlab;

import com.google.gson.JsonObject;

/**
 * A workload that can be measured. Operations have the same names as in the Go package
 * bench/scenario.
 */
interface BenchScenario {
    /** Prepares the scenario before the measurement starts. */
    void setUp() throws Exception;

    /** Starts the scenario's own threads, after the clock and before the first operation. */
    default void start(BenchLoad load) {
    }

    /**
     * Returns the totals so far of a broker, under the names of result.Traffic, or null in other
     * scenarios. Runs concurrently with op.
     */
    default JsonObject traffic() {
        return null;
    }

    /**
     * Does the untimed preparation for the next operation, such as choosing a key. It is called on
     * the thread of w before each op. At that point w.n is not yet updated, and the operation may
     * never run.
     */
    default void prepare(BenchWorker w) {
    }

    /** Runs one primary operation on the thread of w. An exception ends the run. */
    void op(BenchWorker w) throws Exception;

    /**
     * Records results that have arrived since the last op of w, and returns true if no more are
     * outstanding. It is called repeatedly during the drain until it returns true, and must not
     * block.
     */
    default boolean finish(BenchWorker w) throws Exception {
        return true;
    }

    /** Verifies after the measurement that the operations had the expected effect. */
    void verify() throws Exception;

    /** Returns the counters to record with each interval, or null. Runs concurrently with op. */
    JsonObject counters();

    /** Returns the number of messages that the store has acknowledged since it was created. */
    default long acknowledged() {
        return 0;
    }

    /** Returns the number of bytes stored so far, or 0 if the scenario stores nothing. */
    default long stored() {
        return 0;
    }

    /** Returns the number of stored bytes that have not been deleted. */
    default long held() {
        return 0;
    }

    void close() throws Exception;

    /** Thrown by op to end a run successfully because no work is left. */
    final class End extends Exception {
        End(String why) {
            super(why, null, false, false);
        }
    }
}
