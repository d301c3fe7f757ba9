package commitlab;

import java.util.concurrent.locks.LockSupport;

/**
 * A thread that sleeps until each successive millisecond and records how late it wakes up. This
 * measures pauses of the machine and the JVM. If one sleep spans several milliseconds, each of them
 * is recorded with its own delay.
 */
final class BenchHiccup extends Thread {
    private static final long PERIOD_NS = 1_000_000;

    final BenchRecorder recorder = new BenchRecorder(1, false, 0, 0);
    private final BenchLoad load;

    BenchHiccup(BenchLoad load) {
        super("hiccup");
        this.load = load;
        setDaemon(true);
    }

    @Override
    public void run() {
        long due = load.now() + PERIOD_NS;
        while (!load.isStopped()) {
            long now = load.now();
            if (now < due) {
                LockSupport.parkNanos(due - now);
                now = load.now();
            }
            if (now < due) {
                continue; // spurious wake-up
            }
            long entered = recorder.enter();
            for (; due <= now; due += PERIOD_NS) {
                recorder.active().series[0][BenchBuffer.SERVICE].record(now - due);
            }
            recorder.exit(entered);
        }
    }
}
