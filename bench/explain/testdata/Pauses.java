import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.concurrent.locks.LockSupport;

/**
 * Pauses its JVM in the way that the argument says. It prints a line when it is prepared, pauses
 * repeatedly after one byte of input, and then prints how many nanoseconds that took.
 */
public class Pauses {
    static volatile long result;
    static volatile boolean started, finished;
    static Object[] live;

    public static void main(String[] args) throws Exception {
        Runnable pause = Thread::getAllStackTraces;
        switch (args[0]) {
            case "collect" -> {
                for (int i = 0; i < 2_000_000; i++) {
                    live = new Object[] {live};
                }
                pause = System::gc;
            }
            case "dump" -> {
                for (int i = 0; i < 30; i++) {
                    new Thread(() -> parkAtDepth(1000)).start();
                }
            }
            case "loop" -> {
                for (int i = 0; i < 50_000; i++) {
                    scramble(100); // until it is compiled
                }
                repeat(() -> scramble(200_000_000));
                pause = System::gc;
            }
            case "fault" -> {
                FileChannel file = FileChannel.open(Path.of("file"));
                MappedByteBuffer mapping = file.map(FileChannel.MapMode.READ_ONLY, 0, file.size());
                repeat(() -> result = mapping.position(mapping.position() + (1 << 20)).get());
            }
            default -> throw new IllegalArgumentException(args[0]);
        }
        System.gc();
        System.out.println("ready");
        System.in.read();

        started = true;
        long start = System.nanoTime();
        while (System.nanoTime() - start < 1_500_000_000L) {
            Thread.sleep(20);
            pause.run();
        }
        finished = true;
        Thread.sleep(50); // the JVM logs a pause after it has ended
        System.out.println(System.nanoTime() - start);
        System.in.read();
    }

    /** With the serial collector, the compiled loop does not check for a safepoint. */
    static void scramble(int rounds) {
        long bits = result;
        for (int i = 0; i < rounds; i++) {
            bits ^= Long.rotateLeft(bits, 5) + i;
        }
        result = bits;
    }

    static void parkAtDepth(int depth) {
        while (depth == 0) {
            LockSupport.park();
        }
        parkAtDepth(depth - 1);
    }

    static void repeat(Runnable step) {
        new Thread(() -> {
            while (!finished) {
                LockSupport.parkNanos(1_000_000);
                if (started) {
                    step.run();
                }
            }
        }).start();
    }
}
