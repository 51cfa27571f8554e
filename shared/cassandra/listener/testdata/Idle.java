/** A JVM that says when it has started, and ends with its input. */
public class Idle {
    public static void main(String[] args) throws Exception {
        System.out.println("started");
        System.in.read();
    }
}
