package commitlab;

import com.sun.jna.Memory;
import com.sun.jna.Native;
import com.sun.jna.Pointer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * System calls of 64-bit Linux that Java has no call for: the clocks and getrusage, by JNA,
 * which the store brings along. An object has the memory that the kernel writes to and belongs
 * to one thread.
 */
final class BenchSystem {
    static final int SELF = 0; // getrusage(RUSAGE_SELF)
    static final int THREAD = 1;
    private static final int THREAD_CPU = 3; // CLOCK_THREAD_CPUTIME_ID
    private static final String MISSING = load(); // why there are none; null if there are

    private final ByteBuffer memory;
    private final long address;

    BenchSystem() {
        Memory block = new Memory(144);
        memory = block.getByteBuffer(0, 144).order(ByteOrder.nativeOrder()); // keeps the block
        address = Pointer.nativeValue(block);
    }

    private static native int clock_gettime(int clock, long address);

    private static native int getrusage(int who, long address);

    private static String load() {
        try {
            if (!System.getProperty("os.name").equals("Linux") || Native.POINTER_SIZE != 8) {
                return "no accounting of threads on this system";
            }
            Native.register("c");
            BenchSystem s = new BenchSystem();
            return s.use(THREAD) && s.cpu() > 0 ? null : "the kernel keeps no CPU time of a thread";
        } catch (LinkageError | RuntimeException e) {
            return "JNA does not reach getrusage: " + e;
        }
    }

    static String missing() {
        return MISSING;
    }

    /** CPU time of the calling thread in nanoseconds. */
    long cpu() {
        return clock(THREAD_CPU);
    }

    /** CPU time of a thread of this process; -1 if it is gone. */
    long cpu(int thread) {
        return clock(~thread << 3 | 6);
    }

    private long clock(int id) {
        return clock_gettime(id, address) == 0 ? memory.getLong(0) * 1_000_000_000L + memory.getLong(8) : -1;
    }

    /** Fetches getrusage, for the calls below. */
    boolean use(int who) {
        return getrusage(who, address) == 0;
    }

    long usedNs() {
        return (memory.getLong(0) + memory.getLong(16)) * 1_000_000_000L + (memory.getLong(8) + memory.getLong(24)) * 1000;
    }

    long minor() {
        return memory.getLong(64);
    }

    long major() {
        return memory.getLong(72);
    }

    long voluntary() {
        return memory.getLong(128);
    }

    long involuntary() {
        return memory.getLong(136);
    }
}
