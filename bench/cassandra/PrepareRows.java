import java.io.IOException;
import java.nio.file.Path;
import java.util.Random;
import org.apache.cassandra.utils.ByteBufferUtil;

/** PrepareRows FOLDER PARTITIONS: writes the rows as one SSTable. */
final class PrepareRows {
    public static void main(String[] arguments) throws IOException {
        Random random = new Random(1);
        long number = 0;
        try (var rows = Prepare.writer(Path.of(arguments[0]), Table.ROWS)) {
            for (int partition : Prepare.byToken(Integer.parseInt(arguments[1]),
                    key -> ByteBufferUtil.bytes(RowData.partition(key)))) {
                for (String row : RowData.ROW_KEYS) {
                    rows.addRow(RowData.partition(partition), row, number++, RowData.value(random));
                }
            }
        }
        System.exit(0); // the writer leaves threads behind
    }
}
