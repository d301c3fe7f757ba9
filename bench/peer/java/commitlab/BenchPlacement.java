package commitlab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Leaves threads on some processors, through taskset: Java has no call for it. */
final class BenchPlacement {
    private BenchPlacement() { }

    /** All threads of this process, and those that they start; null leaves them as they are. */
    static void bindProcess(String cpus) throws IOException, InterruptedException {
        taskset("-acp", cpus, String.valueOf(ProcessHandle.current().pid()));
    }

    /** The calling thread. */
    static void bindThread(String cpus) throws IOException, InterruptedException {
        Path self = Files.readSymbolicLink(Path.of("/proc/thread-self")); // PID/task/TID
        taskset("-cp", cpus, self.getFileName().toString());
    }

    private static void taskset(String options, String cpus, String id) throws IOException, InterruptedException {
        if (cpus == null) {
            return;
        }
        Process p = new ProcessBuilder("taskset", options, cpus, id).redirectErrorStream(true).start();
        String said = new String(p.getInputStream().readAllBytes()).trim();
        if (p.waitFor() != 0) {
            throw new IOException("place threads on processors " + cpus + ": " + said);
        }
    }
}
