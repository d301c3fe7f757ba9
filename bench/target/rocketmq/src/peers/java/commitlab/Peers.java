package commitlab;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.ByteBuffer;

/**
 * Runs the jobs of bench/others on RocketMQ's store or Kafka's log. The caller measures the time.
 * Each line of stdin is a command, which is answered with the line "ok" when it is done:
 *
 * <pre>
 * ping                                                 does nothing
 * open BODY_BYTES BATCH QUEUES MESSAGES HAS_KEYS DIR   creates or recovers a log; see {@link Load}
 * write, rewind, replay, find N, resume                does a step; see {@link Steps}
 * close                                                closes the log, and may delete its files
 * </pre>
 *
 * The only argument is "rocketmq" or "kafka". The program ends with stdin, or at the first failure.
 */
public final class Peers {
    private Peers() {}

    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        PrintStream answers = System.out;
        System.setOut(System.err); // for what the libraries print
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
        Steps steps = null;
        for (String line; (line = commands.readLine()) != null; answers.println("ok")) {
            String[] words = line.split(" ", 7);
            switch (words[0]) {
                case "ping" -> { }
                case "open" -> steps = open(args[0], words);
                case "write" -> steps.write();
                case "rewind" -> { } // the consumers keep no positions
                case "replay" -> steps.replay();
                case "find" -> steps.find(Integer.parseInt(words[1]));
                case "resume" -> steps.resume();
                case "close" -> steps.close();
                default -> throw new IllegalArgumentException("unknown command: " + line);
            }
        }
        Runtime.getRuntime().halt(0); // a store's threads would keep the JVM alive
    }

    private static Steps open(String store, String[] words) throws Exception {
        Load load = new Load(Integer.parseInt(words[1]), Integer.parseInt(words[2]),
                Integer.parseInt(words[3]), Integer.parseInt(words[4]), Boolean.parseBoolean(words[5]));
        PeerLog log = switch (store) {
            case "rocketmq" -> new RocketMQLog(words[6], load);
            case "kafka" -> new KafkaLog(words[6], load);
            default -> throw new IllegalArgumentException("unknown store: " + store);
        };
        return new Steps(log, load, ByteBuffer.wrap(load.newBody()));
    }
}
