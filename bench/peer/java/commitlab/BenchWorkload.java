package commitlab;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Generates the same message bodies as the Go package bench/workload, which documents their layout.
 * Each body is a function of the seed, the worker and a sequence number. This class is immutable,
 * and each worker has its own {@link Bodies}.
 */
final class BenchWorkload {
    private static final int HEAD_BYTES = 24;
    private static final int STAMPED_BYTES = HEAD_BYTES + 8;

    private final long seed;
    private final long[][] sizes; // low, high, weight
    private final long weights;
    private static final int TABLE_BYTES = 1 << 16;
    private static final int SPAN_BYTES = 256;
    private final byte[] noise; // two tables, concatenated
    private final int random; // number of random bytes at the start of each span

    BenchWorkload(BenchPlan.Workload spec) {
        seed = spec.seed.longValue();
        sizes = parseSizes(spec.body);
        weights = Arrays.stream(sizes).mapToLong(s -> s[2]).sum();
        random = spec.compressible == null ? SPAN_BYTES
            : (int) (SPAN_BYTES / Double.parseDouble(spec.compressible.substring(0, spec.compressible.length() - 2)));
        noise = new byte[2 * TABLE_BYTES];
        long state = seed;
        for (int i = 0; i < noise.length; i++) {
            if (i % 8 == 0) {
                state = mix(state + 1);
            }
            noise[i] = (byte) (state >>> i % 8 * 8);
        }
    }

    /** Parses a size distribution without units, such as 128x6,1024-4096x3,65536. */
    private static long[][] parseSizes(String text) {
        String[] parts = text.split(",");
        long[][] sizes = new long[parts.length][];
        for (int i = 0; i < parts.length; i++) {
            String[] weighted = parts[i].split("x");
            String[] span = weighted[0].split("-");
            long low = Long.parseLong(span[0]);
            sizes[i] = new long[] {
                low, span.length > 1 ? Long.parseLong(span[1]) : low, weighted.length > 1 ? Long.parseLong(weighted[1]) : 1};
        }
        return sizes;
    }

    /** The finaliser of SplitMix64. */
    static long mix(long x) {
        x ^= x >>> 30;
        x *= 0xbf58476d1ce4e5b9L;
        x ^= x >>> 27;
        x *= 0x94d049bb133111ebL;
        return x ^ x >>> 31;
    }

    /** Scales 32 random bits to [0, n). */
    static long below(long bits32, long n) {
        return bits32 * n >>> 32;
    }

    private int size(long bits) {
        long[] range = sizes[0];
        if (sizes.length > 1) {
            long pick = below(bits >>> 32, weights);
            int i = 0;
            for (; pick >= sizes[i][2]; i++) {
                pick -= sizes[i][2];
            }
            range = sizes[i];
        }
        return (int) (range[0] + (range[0] == range[1] ? 0 : below(bits & 0xffffffffL, range[1] - range[0] + 1)));
    }

    /** Fills a body after its header with noise, exactly as the Go package bench/workload does. */
    private void fill(byte[] body, long hash) {
        long places = mix(hash ^ 0xfe);
        int a = (int) (places & TABLE_BYTES - 1);
        int b = (int) (places >>> 32 & TABLE_BYTES - 1);
        int span = random == SPAN_BYTES ? body.length : SPAN_BYTES;
        for (int from = HEAD_BYTES; from < body.length; from += span) {
            int end = Math.min(from + span, body.length);
            int noisy = random == SPAN_BYTES ? end : Math.min(from + random, end);
            for (int at = from; at < noisy;) {
                int n = Math.min(noisy - at, TABLE_BYTES - Math.max(a, b));
                for (int i = 0; i < n; i++) {
                    body[at + i] = (byte) (noise[a + i] ^ noise[TABLE_BYTES + b + i]);
                }
                at += n;
                a += n;
                b = b + n & TABLE_BYTES - 1;
                if (a == TABLE_BYTES) {
                    a = 0;
                    b = b + 1 & TABLE_BYTES - 1;
                }
            }
            Arrays.fill(body, noisy, end, (byte) 0);
        }
    }

    /** Returns the hash from which all contents of a message are derived. */
    long hash(int worker, long number) {
        return mix(mix(seed ^ worker * 0x9e3779b97f4a7c15L) + number);
    }

    Bodies bodies(int worker) {
        return new Bodies(worker);
    }

    /** Generates the bodies of one worker. */
    final class Bodies {
        private final int worker;
        private byte[] body = new byte[0];

        private Bodies(int worker) {
            this.worker = worker;
        }

        /** Returns the body of a message. The array is valid until the next call. */
        byte[] at(long number) {
            long hash = hash(worker, number);
            int size = size(hash);
            byte[] head = size < HEAD_BYTES ? new byte[HEAD_BYTES] : body;
            if (size >= HEAD_BYTES && body.length != size) {
                head = body = new byte[size];
            }
            fill(head, hash);
            ByteBuffer b = ByteBuffer.wrap(head);
            b.putLong(0, seed).putInt(8, worker).putInt(12, size).putLong(16, number);
            if (size >= STAMPED_BYTES) {
                b.putLong(size - 8, hash);
            }
            return size < HEAD_BYTES ? Arrays.copyOf(head, size) : head;
        }
    }
}
