import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.apache.cassandra.config.Config;
import org.apache.cassandra.config.DatabaseDescriptor;
import org.apache.cassandra.db.ConsistencyLevel;
import org.apache.cassandra.dht.Murmur3Partitioner;
import org.apache.cassandra.dht.Token;
import org.apache.cassandra.locator.AbstractNetworkTopologySnitch;
import org.apache.cassandra.locator.AbstractReplicationStrategy;
import org.apache.cassandra.locator.EndpointsForRange;
import org.apache.cassandra.locator.InetAddressAndPort;
import org.apache.cassandra.locator.NetworkTopologyStrategy;
import org.apache.cassandra.locator.ReplicaPlans;
import org.apache.cassandra.locator.SimpleStrategy;
import org.apache.cassandra.locator.TokenMetadata;

/**
 * Reads one ring from each line of the first file, and writes one line for it to the second. For each set of members that are down and
 * each query, the line has a bit for each range that Cassandra refuses to read, in the order of the tokens. It opens no socket.
 */
public class Judge {
    public static class Member {
        public String datacenter, rack;
        public long[] tokens = {};
    }

    public static class Query {
        public ConsistencyLevel level;
        public String datacenter = "";
    }

    public static class Ring {
        public Member[] members;
        public String strategy;
        public Map<String, String> options;
        /** Each set has a bit for each member. */
        public int[] sets;
        public Query[] queries;
    }

    /** Members differ by port, which is their index plus one. */
    static class Snitch extends AbstractNetworkTopologySnitch {
        Member[] members;

        @Override
        public String getRack(InetAddressAndPort at) {
            return members[indexOf(at)].rack;
        }

        @Override
        public String getDatacenter(InetAddressAndPort at) {
            return members[indexOf(at)].datacenter;
        }

        @Override
        public String getLocalDatacenter() {
            return DatabaseDescriptor.getLocalDataCenter();
        }
    }

    static final Snitch snitch = new Snitch();

    static int indexOf(InetAddressAndPort at) {
        return at.getPort() - 1;
    }

    public static void main(String[] args) {
        // Cassandra's classes start threads that would keep the JVM alive.
        try {
            configure();
            judgeAll(Path.of(args[0]), Path.of(args[1]));
            System.exit(0);
        } catch (Throwable e) {
            e.printStackTrace();
            System.err.println(e);
            System.exit(1);
        }
    }

    static void configure() {
        Config config = new Config();
        config.num_tokens = 1;
        config.transient_replication_enabled = true;

        DatabaseDescriptor.clientInitialization(true, () -> config);
        DatabaseDescriptor.setPartitionerUnsafe(Murmur3Partitioner.instance);
        DatabaseDescriptor.setBroadcastAddress(InetAddress.getLoopbackAddress());
        DatabaseDescriptor.setEndpointSnitch(snitch);
    }

    static void judgeAll(Path rings, Path verdicts) throws Exception {
        ObjectMapper json = new ObjectMapper();
        try (BufferedReader in = Files.newBufferedReader(rings); BufferedWriter out = Files.newBufferedWriter(verdicts)) {
            for (String line; (line = in.readLine()) != null; ) {
                out.write(json.writeValueAsString(judge(json.readValue(line, Ring.class))));
                out.newLine();
            }
        }
    }

    static byte[][][] judge(Ring ring) {
        snitch.members = ring.members;
        TokenMetadata tokens = tokensOf(ring);
        AbstractReplicationStrategy strategy = ring.strategy.equals("SimpleStrategy")
            ? new SimpleStrategy("k", tokens, snitch, ring.options)
            : new NetworkTopologyStrategy("k", tokens, snitch, ring.options);

        List<EndpointsForRange> ranges = new ArrayList<>();
        for (Token token : tokens.sortedTokens()) {
            ranges.add(strategy.calculateNaturalReplicas(token, tokens));
        }

        byte[][][] refused = new byte[ring.sets.length][ring.queries.length][];
        for (int s = 0; s < ring.sets.length; s++) {
            int down = ring.sets[s];
            List<EndpointsForRange> live = new ArrayList<>();
            for (EndpointsForRange replicas : ranges) {
                live.add(replicas.filter(replica -> (down >> indexOf(replica.endpoint()) & 1) == 0));
            }

            for (int q = 0; q < ring.queries.length; q++) {
                refused[s][q] = refusedRanges(strategy, ring.queries[q], live);
            }
        }
        return refused;
    }

    static TokenMetadata tokensOf(Ring ring) {
        TokenMetadata metadata = new TokenMetadata(snitch);
        for (int i = 0; i < ring.members.length; i++) {
            List<Token> tokens = new ArrayList<>();
            for (long token : ring.members[i].tokens) {
                tokens.add(new Murmur3Partitioner.LongToken(token));
            }

            // A node with join_ring=false announces no tokens, so its peers never add it.
            if (!tokens.isEmpty()) {
                metadata.updateNormalTokens(tokens, InetAddressAndPort.getByAddressOverrideDefaults(InetAddress.getLoopbackAddress(), i + 1));
            }
        }
        return metadata;
    }

    static byte[] refusedRanges(AbstractReplicationStrategy strategy, Query query, List<EndpointsForRange> live) {
        DatabaseDescriptor.setLocalDataCenter(query.datacenter);
        BitSet refused = new BitSet();
        for (int i = 0; i < live.size(); i++) {
            refused.set(i, !ReplicaPlans.isSufficientLiveReplicasForRead(strategy, query.level, live.get(i)));
        }
        return refused.toByteArray();
    }
}
