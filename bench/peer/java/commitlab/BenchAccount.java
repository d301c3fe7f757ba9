package commitlab;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * The accounting of one worker's thread by the kernel, and the own times that follow from it,
 * by the rules of bench/measure (account.go). An object belongs to its worker's thread.
 */
final class BenchAccount {
    static final long SLOW_AFTER_NS = 20_000;
    static final long ERROR_NS = 2_000;
    static final int SAMPLE_EVERY = 4096;
    private static final long SNAPSHOT_AGE_NS = 200_000;
    private static final long SPARE_AGE_NS = SNAPSHOT_AGE_NS / 2;
    private static final long SPARE_TIME_NS = 5_000;

    /** What the kernel counted since the thread began, or between two times. */
    static final class Reading {
        long at;
        long cpu;
        long voluntary;
        long involuntary;
        long minor;
        long major;
        long delay = -1; // runnable without running; -1 where the kernel does not keep it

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
    private RandomAccessFile schedstat; // null where the kernel does not fill it
    private final byte[] text = new byte[64];
    private Reading last = new Reading();
    private Reading spare = new Reading();
    private long seen = Long.MIN_VALUE / 2; // the worker's latest sight of the clock
    private long free; // end of the last operation in the course of sojourn

    /** Of the operation that ended last: what its accounting showed, and whether it was slow and looked into. */
    final Reading shown = new Reading();
    boolean looked;
    long readings; // for operations, since they were last counted
    long costNs; // of one reading

    BenchAccount(BenchLoad load) {
        this.load = load;
    }

    /** Begins, on the worker's thread. */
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
            // it was read only
        }
    }

    boolean hasDelay() {
        return last.delay >= 0;
    }

    /** CPU time of the thread at the last reading. */
    long cpu() {
        return last.cpu;
    }

    void read() {
        Reading before = last;
        Reading r = spare;
        for (int tries = 0; tries < 3; tries++) { // again if the thread lost its processor between the two clocks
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

    /** A thread that reads this has run: a kernel without a time of that does not count. */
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
            // not kept
        }
        schedstat = null;
        return -1;
    }

    /** Renews a reading that is too old for an operation that starts now, and returns its start. */
    long ready(long start, boolean anew) {
        if (system == null || !anew && start - seen <= SLOW_AFTER_NS && start - last.at <= SNAPSHOT_AGE_NS) {
            return start;
        }
        for (int tries = 0; tries < 3; tries++) { // again if the thread was preempted right there
            read();
            start = load.now();
            if (start - last.at <= SLOW_AFTER_NS) {
                break;
            }
        }
        return start;
    }

    /** Called while the worker spins, left before the due time. */
    void waiting(long now, long left) {
        if (system != null && left > SPARE_TIME_NS && (now - seen > SLOW_AFTER_NS || now - last.at > SPARE_AGE_NS)) {
            read();
            readings--; // costs no operation anything
        }
        seen = now;
    }

    /** Own time of an operation that ended just now. It is looked into if it was slow, or anyway. */
    long own(long start, long end, boolean anyway) {
        seen = end;
        long service = end - start;
        looked = system != null && service > SLOW_AFTER_NS;
        if (system == null || !looked && !anyway) {
            return service;
        }
        Reading before = last;
        read();
        seen = last.at;
        shown.difference(last, before);
        return looked ? ownTime(service, shown) : service;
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

    /** Sojourn of the worker's next operation. */
    long sojourn(long due, long own) {
        free = Math.max(due, free) + own;
        return free - due;
    }

    /**
     * The command own FILE: own time and sojourn of each operation in the file, by lines of
     * due, service, wall, cpu, voluntary switches and run delay (-1 for none). Lines that begin
     * with # are remarks, and what follows the run delay is not read.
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
