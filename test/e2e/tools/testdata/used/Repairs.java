import com.codahale.metrics.MetricRegistry;
import com.codahale.metrics.health.HealthCheckRegistry;
import io.dropwizard.cassandra.CassandraFactory;
import io.dropwizard.configuration.YamlConfigurationFactory;
import io.dropwizard.jackson.Jackson;
import io.dropwizard.lifecycle.setup.LifecycleEnvironment;
import io.dropwizard.logging.common.BootstrapLogging;
import java.io.File;
import java.util.Map;

/** Stands in for Reaper, with its libraries. It prints the users for JMX, and the rows of a table. */
public class Repairs {
    public CassandraFactory cassandra;
    public Map<String, String> jmxAuth;
    public Map<String, Map<String, String>> jmxCredentials;

    public static void main(String[] args) throws Exception {
        for (String key : new String[] {"basic.request.timeout", "advanced.connection.init-query-timeout", "advanced.control-connection.timeout"}) {
            System.setProperty("datastax-java-driver." + key, "60s"); // the machine may be loaded
        }
        BootstrapLogging.bootstrap();
        var settings = new YamlConfigurationFactory<>(Repairs.class, null, Jackson.newObjectMapper(), "dw").build(new File("cassandra-reaper.yaml"));
        System.out.println(settings.jmxAuth.get("username") + " " + settings.jmxCredentials.get("second").get("username"));
        settings.jmxCredentials.forEach((cluster, login) -> System.out.println(cluster + "=" + login.get("username")));

        var metrics = new MetricRegistry();
        try (var session = settings.cassandra.build(metrics, new LifecycleEnvironment(metrics), new HealthCheckRegistry(), null)) {
            session.execute("SELECT id FROM shop.orders").forEach(row -> System.out.println(row.getString(0)));
        }
    }
}
