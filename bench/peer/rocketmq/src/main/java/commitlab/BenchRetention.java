package commitlab;

import java.nio.file.Path;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.store.MappedFileQueue;

/**
 * The retention scenario, which appends to a log that is limited to four files. RocketMQ has no
 * size limit, so a thread replaces its cleanup service and deletes the oldest file once that file
 * is flushed and dispatched.
 */
final class BenchRetention extends BenchAppend {
    private static final int FILES = 4;
    private static final int FILE_BYTES = 64 << 20; // unless the plan sets another size
    private static final long EVERY_MS = 10;
    private static final long FORCE_AFTER_MS = 120_000;

    private final boolean dispatches;
    // BenchUsage attributes the CPU time of a thread with this name to file deletion.
    private final ScheduledExecutorService cleaner = Executors.newSingleThreadScheduledExecutor(r -> new Thread(r, "StoreScheduled"));
    private Future<?> cleaning;

    BenchRetention(BenchPlan plan, Path dir) {
        super(plan, dir, plan.store.containsKey("mappedFileSizeCommitLog") ? 0 : FILE_BYTES);
        dispatches = plan.dispatches();
    }

    @Override
    public void setUp() throws Exception {
        super.setUp();
        MappedFileQueue log = store.log();
        cleaning = cleaner.scheduleWithFixedDelay(() -> clean(log), 0, EVERY_MS, TimeUnit.MILLISECONDS);
    }

    private void clean(MappedFileQueue log) {
        long end = log.getFirstMappedFile().getFileFromOffset() + log.getMappedFileSize();
        boolean dispatched = !dispatches || stored() - store.store.dispatchBehindBytes() >= end;
        if (log.getMappedFiles().size() > FILES && log.getFlushedWhere() >= end && dispatched) {
            log.getFirstMappedFile().shutdown(FORCE_AFTER_MS);
            log.retryDeleteFirstFile(FORCE_AFTER_MS);
        }
    }

    @Override
    public void verify() throws Exception {
        if (cleaning.isDone()) {
            cleaning.get(); // rethrows the exception that ended the task
        }
        stopCleaning();
        super.verify();
    }

    private void stopCleaning() throws InterruptedException {
        cleaner.shutdown();
        cleaner.awaitTermination(1, TimeUnit.MINUTES);
    }

    @Override
    public void close() throws Exception {
        stopCleaning();
        super.close();
    }
}
