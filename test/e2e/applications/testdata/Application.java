import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.config.DriverConfigLoader;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.file.Path;

/** Writes and reads a row. Its argument is the bundle's config.json. */
public class Application {
    public static void main(String[] args) throws Exception {
        for (String key : new String[] {"basic.request.timeout", "advanced.connection.init-query-timeout",
                "advanced.connection.connect-timeout", "advanced.control-connection.timeout"}) {
            System.setProperty("datastax-java-driver." + key, "60s"); // the machine may be loaded
        }
        JsonNode config = new ObjectMapper().readTree(Path.of(args[0]).toFile());
        String username = config.get("username").asText(), password = config.get("password").asText();
        // SNIPPET
        try (session) {
            session.execute("INSERT INTO shop.orders (id) VALUES ('java')");
            System.out.println("read " + session.execute("SELECT id FROM shop.orders WHERE id = 'java'").one().getString(0));
        }
    }
}
