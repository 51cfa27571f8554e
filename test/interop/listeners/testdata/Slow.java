import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.management.ObjectName;

/** Has a metric that takes half a minute to read, as those of a Cassandra with many tables do. */
public class Slow {
    public interface TablesMBean {
        int getCount() throws InterruptedException;
    }

    public static class Tables implements TablesMBean {
        public int getCount() throws InterruptedException {
            Thread.sleep(30_000);
            return 1;
        }
    }

    public static void main(String[] args) throws Exception {
        ManagementFactory.getPlatformMBeanServer().registerMBean(new Tables(), new ObjectName("slow:type=Tables"));
        Files.createFile(Path.of("registered"));
        Thread.currentThread().join();
    }
}
