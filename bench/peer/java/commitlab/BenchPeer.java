package commitlab;

import java.nio.file.Path;

/**
 * A store that {@link Bench} can measure. The classes of this folder know no store; each peer on a
 * Java virtual machine compiles them with its own, and brings Gson, HdrHistogram and JNA.
 */
interface BenchPeer {
    /** Name and version of the store. */
    String store();

    /**
     * The plan's scenario on a store in dir, not yet set up. A throw-away store only serves to get
     * the operation compiled. Throws IllegalArgumentException for a plan that the store cannot do.
     */
    BenchScenario scenario(BenchPlan plan, Path dir, boolean throwAway);
}
