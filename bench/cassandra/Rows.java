import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.BoundStatement;
import com.datastax.oss.driver.api.core.cql.PreparedStatement;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The requests of bench/rows.c in CQL. */
final class Rows {
    private static final int PAGE_ROWS = 50;

    private final CqlSession session;
    private final Random random = new Random(1);
    private final PreparedStatement put;
    private final PreparedStatement get;
    private final PreparedStatement scan;

    Rows(CqlSession session) {
        this.session = session;
        put = session.prepare(Table.ROWS.insert);
        get = session.prepare("SELECT number, value FROM chat.rows WHERE part = ? AND item = ?");
        scan = session.prepare(
                "SELECT item, number, value FROM chat.rows WHERE part = ? LIMIT " + PAGE_ROWS);
    }

    Supplier<CompletableFuture<?>> requests(String kind, int partitions) {
        return switch (kind) {
            case "put" -> () -> execute(put.bind(partition(partitions), row(), random.nextLong(),
                    RowData.value(random)), 0);
            case "get" -> () -> execute(get.bind(partition(partitions), row()), 1);
            case "scan" -> () -> execute(scan.bind(partition(partitions)), PAGE_ROWS);
            default -> throw new IllegalArgumentException("no such request: " + kind);
        };
    }

    private String partition(int partitions) {
        return RowData.partition(random.nextInt(partitions));
    }

    private String row() {
        return RowData.ROW_KEYS.get(random.nextInt(RowData.ROW_KEYS.size()));
    }

    private CompletableFuture<?> execute(BoundStatement statement, int expectedRows) {
        return session.executeAsync(statement).toCompletableFuture().thenAccept(result -> {
            if (result.remaining() != expectedRows) {
                throw new IllegalStateException("a response lacks the prepared rows");
            }
        });
    }
}
