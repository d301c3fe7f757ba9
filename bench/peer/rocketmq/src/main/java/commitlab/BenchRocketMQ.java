package commitlab;

import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.rocketmq.common.MQVersion;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.store.MessageStore;

/** Adapts RocketMQ's store to the measurement classes in bench/peer/java. */
final class BenchRocketMQ implements BenchPeer {
    private static final int THROW_AWAY_FILE_BYTES = 64 << 20;

    @Override
    public String store() {
        return "RocketMQ " + MQVersion.getVersionDesc(MQVersion.CURRENT_VERSION).substring(1).replace('_', '.');
    }

    @Override
    public BenchScenario scenario(BenchPlan plan, Path dir, boolean throwAway) {
        int fileBytes = throwAway ? THROW_AWAY_FILE_BYTES : 0;
        switch (plan.scenario) {
            case "broker":
                return new BenchBroker(plan, dir, throwAway);
            case "append":
            case "append_sync":
                return new BenchAppend(plan, dir, fileBytes);
            case "dispatch":
                return new BenchFollow(plan, dir, fileBytes);
            case "dispatch_rebuild":
                return new BenchRebuild(plan, dir);
            case "lookup":
                return new BenchLookup(plan, dir);
            case "get":
                return new BenchGet(plan, dir);
            case "destroy":
                return new BenchDestroy(plan, dir, fileBytes);
            default:
                throw new IllegalArgumentException("scenario " + plan.scenario + " is not supported by the RocketMQ peer");
        }
    }

    /** RocketMQ ignores a failure of mlock. */
    @Override
    public List<String> warnings(BenchPlan plan) {
        boolean unlocked = BenchUsage.numbers("/proc/self/status").getOrDefault("VmLck", -1L) == 0;
        return Stream.of("warmMapedFileEnable", "transientStorePoolEnable").filter(key -> unlocked && "true".equals(plan.store.get(key)))
            .map(key -> key + " is set, but no memory is locked; raise the limit on locked memory (ulimit -l)").toList();
    }

    /** Writes the bodies of all messages in a run's store to out, in commit log order. */
    static void dump(Path dir, OutputStream out) throws Exception {
        MessageStore store = BenchStore.load(BenchPlan.read(dir.resolve("plan.json")), dir.resolve("store"), 0).store;
        for (long at = store.getMinPhyOffset(); at < store.getMaxPhyOffset();) {
            MessageExt message = store.lookMessageByOffset(at);
            out.write(message.getBody());
            at += message.getStoreSize();
        }
    }
}
