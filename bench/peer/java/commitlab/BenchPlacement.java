package commitlab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Pins threads to CPUs by running taskset, because Java has no API for that. */
final class BenchPlacement {
    private BenchPlacement() { }

    /** Pins all current and future threads of this process. Does nothing if cpus is null. */
    static void bindProcess(String cpus) throws IOException, InterruptedException {
        taskset("-acp", cpus, String.valueOf(ProcessHandle.current().pid()));
    }

    /** Pins the calling thread. Does nothing if cpus is null. */
    static void bindThread(String cpus) throws IOException, InterruptedException {
        Path self = Files.readSymbolicLink(Path.of("/proc/thread-self")); // PID/task/TID
        taskset("-cp", cpus, self.getFileName().toString());
    }

    private static void taskset(String options, String cpus, String id) throws IOException, InterruptedException {
        if (cpus == null) {
            return;
        }
        Process p = new ProcessBuilder("taskset", options, cpus, id).redirectErrorStream(true).start();
        String output = new String(p.getInputStream().readAllBytes()).trim();
        if (p.waitFor() != 0) {
            throw new IOException("pin threads to CPUs " + cpus + ": " + output);
        }
    }
}
