import com.datastax.oss.driver.api.core.CqlSession;

/** Writes and reads a row with what application.conf says. */
public class Application {
    public static void main(String[] args) {
        try (CqlSession session = CqlSession.builder().withKeyspace("clients").build()) {
            session.execute("INSERT INTO rows (client, value) VALUES (?, ?)", args[0], args[1]);
            System.out.println("read " + session.execute("SELECT value FROM rows WHERE client = ?", args[0]).one().getString(0));
        }
    }
}
