package commitlab;

import com.google.gson.JsonObject;
import java.nio.file.Path;

/**
 * The dispatch_rebuild scenario, which restarts a store without consume queues and index so that
 * they are rebuilt from the commit log. The operation "rebuild" times the whole restart, and
 * "dispatch_message" is the dispatch time per message.
 */
final class BenchRebuild extends BenchFilled {
    private static final int DISPATCH_MESSAGE = 1;

    BenchRebuild(BenchPlan plan, Path dir) {
        super(plan, dir);
    }

    @Override
    public void setUp() throws Exception {
        super.setUp();
        store.close();
    }

    @Override
    public void op(BenchWorker w) throws Exception {
        Bench.remove(dir.resolve("consumequeue"));
        Bench.remove(dir.resolve("index"));
        store = BenchStore.load(plan, dir, 0);
        Watch watch = new Watch(w);
        watch.start();
        store.store.start(); // polls for the end of dispatch only once per second
        watch.join();
        w.observe(DISPATCH_MESSAGE, watch.took / put.size());
        store.close();
    }

    /**
     * Polls the dispatch backlog to time the dispatch, from its first progress until it is done.
     */
    private final class Watch extends Thread {
        private static final long POLL_NS = 50_000;

        private final BenchWorker worker;
        private final long whole = store.store.dispatchBehindBytes();
        long took;

        Watch(BenchWorker worker) {
            this.worker = worker;
        }

        @Override
        public void run() {
            long begun = worker.now();
            for (long backlog = whole; backlog > 0; backlog = store.store.dispatchBehindBytes()) {
                if (backlog == whole) {
                    begun = worker.now();
                }
                java.util.concurrent.locks.LockSupport.parkNanos(POLL_NS);
            }
            took = worker.now() - begun;
        }
    }

    /** Reopens the store and verifies its messages. */
    @Override
    public void verify() throws Exception {
        store = BenchStore.open(plan, dir, 0);
        super.verify();
    }

    /** Returns null, because the store is open only during an operation. */
    @Override
    public JsonObject counters() {
        return null;
    }

    /** Does nothing, because each operation closes the store. */
    @Override
    public void close() { }
}
