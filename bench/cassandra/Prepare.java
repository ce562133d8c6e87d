import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.cassandra.config.DatabaseDescriptor;
import org.apache.cassandra.dht.Murmur3Partitioner;
import org.apache.cassandra.io.sstable.CQLSSTableWriter;
import org.apache.cassandra.utils.ByteBufferUtil;

/** Prepare FOLDER CONVERSATIONS BODY_BYTES: writes the population as one SSTable per table. */
final class Prepare {
    public static void main(String[] arguments) throws IOException {
        Path folder = Path.of(arguments[0]);
        Population population = new Population(Integer.parseInt(arguments[1]));
        Random random = new Random(1);
        List<List<Integer>> inboxes = Stream.<List<Integer>>generate(() -> new ArrayList<>(2))
                .limit(2L * population.conversations()).toList();
        try (var messages = writer(folder, Table.MESSAGES);
                var members = writer(folder, Table.MEMBERS);
                var inbox = writer(folder, Table.INBOX)) {
            for (int conversation : byToken(population.conversations(), ByteBufferUtil::bytes)) {
                for (long id = population.history(conversation); id >= 0; id--) {
                    byte[] body = new byte[Integer.parseInt(arguments[2])];
                    random.nextBytes(body);
                    messages.addRow(conversation, id, 2 * conversation, ByteBuffer.wrap(body));
                }
                for (int member = 0; member < population.members(conversation); member++) {
                    int user = population.user(conversation, member);
                    members.addRow(conversation, user, 0L);
                    inboxes.get(user).add(conversation);
                }
            }
            for (int user : byToken(inboxes.size(), ByteBufferUtil::bytes)) {
                for (int conversation : inboxes.get(user)) {
                    inbox.addRow(user, conversation, population.history(conversation));
                }
            }
        }
        System.exit(0); // the writers leave threads behind
    }

    static CQLSSTableWriter writer(Path folder, Table table) throws IOException {
        return CQLSSTableWriter.builder()
                .inDirectory(Files.createDirectories(folder.resolve(table.folder)).toString())
                .withFormat(DatabaseDescriptor.getSSTableFormats().get("bti"))
                .forTable(table.create).using(table.insert).sorted().build();
    }

    static List<Integer> byToken(int keys, IntFunction<ByteBuffer> bytes) {
        long[] tokens = IntStream.range(0, keys).mapToLong(key ->
                Murmur3Partitioner.instance.getToken(bytes.apply(key)).getLongValue())
                .toArray();
        return IntStream.range(0, keys).boxed()
                .sorted(Comparator.comparingLong(key -> tokens[key])).toList();
    }
}
