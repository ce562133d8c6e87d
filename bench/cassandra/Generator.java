import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.config.DriverConfigLoader;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Scanner;

/**
 * Generator PORT CONVERSATIONS BODY_BYTES PAGE_MESSAGES (NODE_PID JMX_PORT)...
 *
 * <p>Reads commands from standard input and answers each with a line of JSON: "flush",
 * "compactions", "chat SECONDS WARMUP RATE IN_FLIGHT" or "rows KIND PARTITIONS SECONDS WARMUP
 * IN_FLIGHT". One process serves a whole turn, so that its code stays compiled.
 */
final class Generator {
    // The driver's default policy routes prepared statements by token.
    private static final String DRIVER = """
            datastax-java-driver {
              basic.request { consistency = QUORUM, timeout = 10 seconds }
              basic.load-balancing-policy.local-datacenter = datacenter1
              advanced.connection.max-requests-per-connection = 4096
            }""";

    public static void main(String[] arguments) throws Exception {
        int[] numbers = Arrays.stream(arguments).mapToInt(Integer::parseInt).toArray();
        List<ProcessHandle> nodes = new ArrayList<>();
        List<Management> managed = new ArrayList<>();
        for (int i = 4; i < numbers.length; i += 2) {
            nodes.add(ProcessHandle.of(numbers[i]).orElseThrow());
            managed.add(new Management(numbers[i + 1]));
        }
        try (CqlSession session = CqlSession.builder()
                .addContactPoint(new InetSocketAddress("127.0.0.1", numbers[0]))
                .withConfigLoader(DriverConfigLoader.fromString(DRIVER)).build()) {
            Chat chat = new Chat(session, numbers[1], numbers[2], numbers[3]);
            Rows rows = new Rows(session);
            Scanner input = new Scanner(System.in).useLocale(Locale.ROOT); // NOPMD: stays open
            while (input.hasNext()) {
                System.out.println(execute(input, chat, rows, nodes, managed));
            }
        }
    }

    private static String execute(Scanner input, Chat chat, Rows rows, List<ProcessHandle> nodes,
            List<Management> managed) throws Exception {
        String command = input.next();
        if (command.equals("chat")) {
            return new Load(chat::request, input.nextDouble(), input.nextDouble(),
                    input.nextDouble(), input.nextInt()).run(command, nodes);
        }
        if (command.equals("rows")) {
            return new Load(rows.requests(input.next(), input.nextInt()), input.nextDouble(),
                    input.nextDouble(), 0, input.nextInt()).run(command, nodes);
        }
        int pending = 0;
        for (Management node : managed) {
            if (command.equals("flush")) {
                node.flush();
            }
            pending += node.compactions();
        }
        return "{\"pending\":" + pending + "}";
    }
}
