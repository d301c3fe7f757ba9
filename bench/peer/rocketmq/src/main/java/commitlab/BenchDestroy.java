package commitlab;

import java.nio.file.Path;

/**
 * The destroy scenario, which fills several files and deletes all but the last, regardless of their
 * age. The operation "round" times the whole cycle, and "expire" times the store's deletion call.
 * The steps of a deletion cannot be timed separately, because the store has no hooks for them.
 *
 * The store deletes nothing while one of its threads, such as the flusher, holds the first file.
 * Its cleanup service would retry after 10 s. This scenario retries every millisecond and includes
 * the wait in the measured time.
 */
final class BenchDestroy extends BenchAppend {
    private static final int EXPIRE = 1;
    private static final int BETWEEN_FILES_MS = 1;
    private static final long FORCE_AFTER_MS = 500;
    private static final long DELETE_TIMEOUT_NS = 60_000_000_000L;

    private final long fill; // bytes to put in each round

    BenchDestroy(BenchPlan plan, Path dir, int fileBytes) {
        super(plan, dir, fileBytes);
        fill = fileBytes > 0 ? fileBytes : Math.max(plan.maxBytes, Long.parseLong(plan.store.get("mappedFileSizeCommitLog")));
    }

    /** The run has no size limit, because each round deletes the files that it filled. */
    @Override
    boolean endsWhenFull() {
        return false;
    }

    @Override
    public void op(BenchWorker w) throws Exception {
        for (long filled = 0; filled < fill; ) {
            filled += put(w.id).getWroteBytes();
        }
        store.store.getCommitLog().flush();
        long start = w.now();
        while (store.store.getCommitLog().deleteExpiredFile(0, BETWEEN_FILES_MS, FORCE_AFTER_MS, true) < 1) {
            if (w.now() - start > DELETE_TIMEOUT_NS) {
                throw new IllegalStateException("no file was deleted within a minute");
            }
            Thread.sleep(1);
        }
        w.observe(EXPIRE, w.now() - start);
    }
}
