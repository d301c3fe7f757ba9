package commitlab;

/**
 * A sample of the messages that one worker put, for verification after the run. It keeps every k-th
 * message and doubles k whenever the sample is full.
 */
final class BenchSample {
    private static final int CAPACITY = 256;

    private final long[][] kept = new long[CAPACITY][]; // sequence, physical offset, queue offset
    private int count;
    private long every = 1;
    private long offered;

    void offer(long sequence, long physicalOffset, long queueOffset) {
        if (offered++ % every != 0) {
            return;
        }
        if (count == CAPACITY) {
            for (int i = 0; i < CAPACITY / 2; i++) {
                kept[i] = kept[2 * i];
            }
            count = CAPACITY / 2;
            every *= 2;
            if ((offered - 1) % every != 0) {
                return;
            }
        }
        kept[count++] = new long[] {sequence, physicalOffset, queueOffset};
    }

    long[][] kept() {
        return java.util.Arrays.copyOf(kept, count);
    }
}
