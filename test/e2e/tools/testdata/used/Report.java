package report;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.config.DefaultDriverOption;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;

/** Prints the rows of a table, and the consistency level of its own settings. */
@EnableAutoConfiguration
public class Report {
    public static void main(String[] args) {
        try (var context = SpringApplication.run(Report.class, args)) {
            var session = context.getBean(CqlSession.class);
            session.execute("SELECT id FROM " + System.getenv("TABLE")).forEach(row -> System.out.println(row.getString(0)));
            System.out.println("own-" + session.getContext().getConfig().getDefaultProfile().getString(DefaultDriverOption.REQUEST_CONSISTENCY));
        }
    }
}
