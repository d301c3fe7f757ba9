package commitlab;

import java.nio.file.Path;
import net.openhft.chronicle.core.pom.PomProperties;

/**
 * The peer for Chronicle Queue; see run.sh for its arguments. All bodies are appended to one queue.
 * Chronicle has no topics, tags or keys, so these are not stored. Nothing is synced to disk.
 */
public record Chronicle(boolean pretouches) implements BenchPeer {
    public static void main(String[] args) {
        System.setProperty("chronicle.announcer.disable", "true");
        System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", "warn");
        int code = 0;
        try {
            new Chronicle(args[0].equals("pretouch")).run(args[1], args.length == 3 ? Path.of(args[2]) : null);
        } catch (Throwable e) {
            System.err.println("chronicle peer: " + e);
            code = 1;
        }
        System.out.flush();
        Runtime.getRuntime().halt(code); // a worker may be stuck in the store
    }

    private void run(String command, Path dir) throws Exception {
        switch (dir == null ? command : command + " DIR") {
            case "info" -> System.out.println(Bench.target(this));
            case "bench DIR" -> Bench.run(this, dir);
            case "dump DIR" -> new ChronicleLog(BenchPlan.read(dir.resolve("plan.json")), dir.resolve("store")).dump(System.out);
            default -> throw new IllegalArgumentException("command " + command + ": want info, bench DIR or dump DIR");
        }
    }

    @Override
    public String store() {
        return "Chronicle Queue " + PomProperties.version("net.openhft", "chronicle-queue") + (pretouches ? " with pretoucher" : "");
    }

    @Override
    public BenchScenario scenario(BenchPlan plan, Path dir, boolean throwAway) {
        if (!plan.flush.equals("async")) {
            throw new IllegalArgumentException("flush: got " + plan.flush + ", want async");
        }
        if (plan.scenario.equals("append") && plan.dispatches()) {
            throw new IllegalArgumentException("dispatch: got on, want off: Chronicle Queue has no key index");
        }
        return switch (plan.scenario) {
            case "append" -> new ChronicleAppend(plan, new ChronicleLog(plan, dir), pretouches);
            case "get" -> new ChronicleGet(plan, new ChronicleLog(plan, dir));
            default -> throw new IllegalArgumentException("scenario: got " + plan.scenario + ", want append or get");
        };
    }
}
