package org.apache.cassandra.locator;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Stands in for the operators' seed provider. Each address keeps the name of its Service, which Java then verifies. */
public class K8SeedProvider implements SeedProvider {
    private final String services;

    public K8SeedProvider(Map<String, String> parameters) {
        services = parameters.get("seeds");
    }

    @Override
    public List<InetAddressAndPort> getSeeds() {
        return Stream.of(services.split(",")).flatMap(K8SeedProvider::resolve).map(InetAddressAndPort::getByAddress).toList();
    }

    private static Stream<InetAddress> resolve(String service) {
        try {
            return Stream.of(InetAddress.getAllByName(service));
        } catch (UnknownHostException noPods) {
            return Stream.empty();
        }
    }
}
