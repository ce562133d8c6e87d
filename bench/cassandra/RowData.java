import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.IntStream;

/** The keys and values of bench/rows.c. */
final class RowData {
    static final List<String> ROW_KEYS =
            IntStream.range(0, 60).mapToObj(row -> String.format(Locale.ROOT, "%08d", row)).toList();
    private static final int VALUE_BYTES = 240;

    private RowData() {}

    static String partition(int number) {
        return "rows-" + number;
    }

    static ByteBuffer value(Random random) {
        byte[] value = new byte[VALUE_BYTES];
        random.nextBytes(value);
        return ByteBuffer.wrap(value);
    }
}
