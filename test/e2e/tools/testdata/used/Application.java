import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.config.DefaultDriverOption;

/** Prints the rows of a table, and the consistency level of its own settings. The guide's code opens the session. */
public class Application {
    public static void main(String[] args) {
        @JAVA@
        try (session) {
            session.execute("SELECT id FROM " + System.getenv("TABLE")).forEach(row -> System.out.println(row.getString(0)));
            System.out.println("own-" + session.getContext().getConfig().getDefaultProfile().getString(DefaultDriverOption.REQUEST_CONSISTENCY));
        }
    }
}
