package commitlab;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Reads the kernel's statistics for one worker thread and computes own times from them, by the
 * rules of the Go package bench/measure. Own time is service time minus the time in which the
 * thread was not given a CPU. An instance must be used only by its worker's thread.
 */
final class BenchAccount {
    static final long SLOW_AFTER_NS = 20_000;
    static final long ERROR_NS = 2_000;
    static final int SAMPLE_EVERY = 4096;
    private static final long SNAPSHOT_AGE_NS = 200_000;
    private static final long SPARE_AGE_NS = SNAPSHOT_AGE_NS / 2;
    private static final long SPARE_TIME_NS = 5_000;

    /**
     * The kernel's counters for a thread, either cumulative or as the difference of two readings.
     */
    static final class Reading {
        long at;
        long cpu;
        long voluntary;
        long involuntary;
        long minor;
        long major;
        long delay = -1; // time runnable but not running; -1 if the kernel does not report it

        void difference(Reading after, Reading before) {
            at = after.at - before.at;
            cpu = after.cpu - before.cpu;
            voluntary = after.voluntary - before.voluntary;
            involuntary = after.involuntary - before.involuntary;
            minor = after.minor - before.minor;
            major = after.major - before.major;
            delay = after.delay < 0 || before.delay < 0 ? -1 : after.delay - before.delay;
        }
    }

    private final BenchLoad load;
    private final BenchSystem system = BenchSystem.missing() == null ? new BenchSystem() : null;
    private RandomAccessFile schedstat; // null if the kernel does not provide it
    private final byte[] text = new byte[64];
    private Reading last = new Reading();
    private Reading spare = new Reading();
    private long seen = Long.MIN_VALUE / 2; // when the worker last read the clock
    private long free; // when the last operation would have ended, counting own times only

    /** The change in the thread's counters during the most recently inspected operation. */
    final Reading delta = new Reading();
    boolean inspected;
    long readings; // readings made for operations since the last reset
    long costNs; // duration of one reading

    BenchAccount(BenchLoad load) {
        this.load = load;
    }

    /** Starts the accounting. Must be called on the worker's thread. */
    void open() {
        if (system == null) {
            return;
        }
        try {
            schedstat = new RandomAccessFile("/proc/thread-self/schedstat", "r");
        } catch (IOException e) {
            schedstat = null;
        }
        long[] took = new long[15];
        for (int i = 0; i < took.length; i++) {
            long start = load.now();
            read();
            took[i] = load.now() - start;
        }
        Arrays.sort(took);
        costNs = took[took.length / 2];
        readings = 0;
    }

    void close() {
        try {
            if (schedstat != null) {
                schedstat.close();
            }
        } catch (IOException e) {
            // Nothing is lost, because the file was only read.
        }
    }

    boolean hasDelay() {
        return last.delay >= 0;
    }

    /** Returns the thread's CPU time at the last reading. */
    long cpu() {
        return last.cpu;
    }

    void read() {
        Reading before = last;
        Reading r = spare;
        for (int tries = 0; tries < 3; tries++) { // retry if descheduled between the two clocks
            r.at = load.now();
            r.cpu = system.cpu();
            if (load.now() - r.at < ERROR_NS) {
                break;
            }
        }
        system.use(BenchSystem.THREAD);
        r.voluntary = system.voluntary();
        r.involuntary = system.involuntary();
        r.minor = system.minor();
        r.major = system.major();
        boolean holds = before.delay >= 0 && r.voluntary == before.voluntary && r.involuntary == before.involuntary;
        r.delay = holds ? before.delay : runDelay();
        last = r;
        spare = before;
        readings++;
    }

    /**
     * Returns the thread's run delay, or -1 if it is unavailable. A running thread cannot have a
     * run time of 0, so that value means that the kernel does not keep these statistics.
     */
    private long runDelay() {
        if (schedstat == null) {
            return -1;
        }
        try {
            schedstat.seek(0);
            String[] words = new String(text, 0, Math.max(schedstat.read(text), 0), StandardCharsets.US_ASCII).split(" ");
            if (words.length == 3 && !words[0].equals("0")) {
                return Long.parseLong(words[1]);
            }
            schedstat.close();
        } catch (IOException | NumberFormatException e) {
            // The statistics are unavailable.
        }
        schedstat = null;
        return -1;
    }

    /**
     * Refreshes the last reading if it is too old for an operation that starts now, or if force is
     * set. Returns the operation's start time.
     */
    long ready(long start, boolean force) {
        if (system == null || !force && start - seen <= SLOW_AFTER_NS && start - last.at <= SNAPSHOT_AGE_NS) {
            return start;
        }
        for (int tries = 0; tries < 3; tries++) { // retry if preempted right after the reading
            read();
            start = load.now();
            if (start - last.at <= SLOW_AFTER_NS) {
                break;
            }
        }
        return start;
    }

    /** Refreshes the reading while the worker spins, left nanoseconds before the next due time. */
    void waiting(long now, long left) {
        if (system != null && left > SPARE_TIME_NS && (now - seen > SLOW_AFTER_NS || now - last.at > SPARE_AGE_NS)) {
            read();
            readings--; // idle time is not charged to an operation
        }
        seen = now;
    }

    /**
     * Returns the own time of the operation that just ended. The thread's counters are read if the
     * operation was slow or if anyway is set.
     */
    long own(long start, long end, boolean anyway) {
        seen = end;
        long service = end - start;
        inspected = system != null && service > SLOW_AFTER_NS;
        if (system == null || !inspected && !anyway) {
            return service;
        }
        Reading before = last;
        read();
        seen = last.at;
        delta.difference(last, before);
        return inspected ? ownTime(service, delta) : service;
    }

    static long ownTime(long service, Reading d) {
        long lost = 0;
        if (d.voluntary == 0) {
            lost = d.at - d.cpu;
        } else if (d.delay >= 0) {
            lost = d.delay;
        }
        return lost < ERROR_NS ? service : Math.max(service - lost, 0);
    }

    /**
     * Returns the sojourn of the worker's next operation: the response time, including queueing,
     * that the own times alone would produce.
     */
    long sojourn(long due, long own) {
        free = Math.max(due, free) + own;
        return free - due;
    }

    /**
     * Implements the command "own FILE", which prints the own time and sojourn of each operation in
     * a test file. Each line holds the due time, service time, wall time, CPU time, voluntary
     * context switches and run delay (-1 for none). Further fields and lines that start with # are
     * ignored.
     */
    static void print(Path file) throws IOException {
        BenchAccount account = new BenchAccount(null);
        for (String line : Files.readAllLines(file)) {
            if (line.startsWith("#")) {
                continue;
            }
            String[] words = line.trim().split("\\s+");
            Reading d = new Reading();
            d.at = Long.parseLong(words[2]);
            d.cpu = Long.parseLong(words[3]);
            d.voluntary = Long.parseLong(words[4]);
            d.delay = Long.parseLong(words[5]);
            long own = ownTime(Long.parseLong(words[1]), d);
            System.out.println(own + " " + account.sojourn(Long.parseLong(words[0]), own));
        }
    }
}
