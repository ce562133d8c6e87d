import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.BatchStatement;
import com.datastax.oss.driver.api.core.cql.BatchType;
import com.datastax.oss.driver.api.core.cql.PreparedStatement;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/** The requests of bench/chat.c in CQL. */
final class Chat {
    private static final int INBOX_ROWS = 20;

    private final CqlSession session;
    private final Population population;
    private final int bodyBytes;
    private final int pageMessages;
    private final Random random = new Random(1);
    private final byte[] pool = new byte[1 << 20];
    private final PreparedStatement insertMessage;
    private final PreparedStatement insertMember;
    private final PreparedStatement insertInbox;
    private final PreparedStatement markInbox;
    private final PreparedStatement selectMembers;
    private final PreparedStatement selectEntry;
    private final PreparedStatement selectInbox;
    private final PreparedStatement selectPage;
    private long nextId = 1000;

    Chat(CqlSession session, int conversations, int bodyBytes, int pageMessages) {
        this.session = session;
        this.population = new Population(conversations);
        this.bodyBytes = bodyBytes;
        this.pageMessages = pageMessages;
        random.nextBytes(pool);
        administer("CREATE KEYSPACE chat WITH replication = "
                + "{'class': 'NetworkTopologyStrategy', 'replication_factor': 3}");
        for (Table table : Table.values()) {
            administer(table.create);
        }
        insertMessage = session.prepare(Table.MESSAGES.insert);
        insertMember = session.prepare(Table.MEMBERS.insert);
        insertInbox = session.prepare(Table.INBOX.insert);
        markInbox = session.prepare(
                "UPDATE chat.inbox SET marker = ? WHERE member = ? AND conversation = ?");
        selectMembers = session.prepare("SELECT member FROM chat.members WHERE conversation = ?");
        selectEntry = session.prepare(
                "SELECT newest FROM chat.inbox WHERE member = ? AND conversation = ?");
        selectInbox = session.prepare(
                "SELECT conversation, newest, marker FROM chat.inbox WHERE member = ?");
        selectPage = session.prepare("SELECT id, sender, body FROM chat.messages "
                + "WHERE conversation = ? AND id < ? LIMIT ?");
    }

    CompletableFuture<?> request() {
        int conversation = population.active(random.nextDouble());
        int user = population.user(conversation, random.nextInt(population.members(conversation)));
        int choice = random.nextInt(100);
        if (choice < 40) {
            return send(conversation, user);
        }
        if (choice < 60) {
            return page(conversation, user, Long.MAX_VALUE);
        }
        if (choice < 65) {
            int busy = random.nextInt(population.conversations() / 200);
            return page(busy, 2 * busy, random.nextLong(50, population.history(busy) + 1));
        }
        return choice < 80 ? inbox(user) : mark(conversation, user);
    }

    /** Every node holds all rows, so one unlogged batch is cheaper than a request for each. */
    private CompletableFuture<?> send(int conversation, int user) {
        long id = nextId++;
        ByteBuffer body = ByteBuffer.wrap(pool, random.nextInt(pool.length - bodyBytes), bodyBytes);
        return rows(selectMembers, conversation).thenCompose(members -> {
            if (members.stream().noneMatch(member -> member.getInt(0) == user)) {
                throw new IllegalStateException(user + " is not a member of " + conversation);
            }
            var batch = BatchStatement.builder(BatchType.UNLOGGED)
                    .addStatement(insertMessage.bind(conversation, id, user, body));
            for (Row member : members) {
                batch.addStatement(insertInbox.bind(member.getInt(0), conversation, id));
            }
            return session.executeAsync(batch.build());
        });
    }

    /** The user's inbox entry proves the membership. */
    private CompletableFuture<?> page(int conversation, int user, long before) {
        return CompletableFuture.allOf(rows(selectEntry, user, conversation),
                rows(selectPage, conversation, before, pageMessages));
    }

    private CompletableFuture<?> inbox(int user) {
        return rows(selectInbox, user).thenCompose(entries -> CompletableFuture.allOf(entries
                .stream().sorted(Comparator.comparingLong(entry -> -entry.getLong(1)))
                .limit(INBOX_ROWS)
                .map(entry -> rows(selectPage, entry.getInt(0), Long.MAX_VALUE, 1))
                .toArray(CompletableFuture[]::new)));
    }

    private CompletableFuture<?> mark(int conversation, int user) {
        return rows(selectEntry, user, conversation).thenCompose(entries -> {
            long newest = entries.get(0).getLong(0);
            return session.executeAsync(BatchStatement.newInstance(BatchType.UNLOGGED,
                    markInbox.bind(newest, user, conversation),
                    insertMember.bind(conversation, user, newest)));
        });
    }

    /** Fails if there are none. */
    private CompletableFuture<List<Row>> rows(PreparedStatement query, Object... values) {
        return session.executeAsync(query.bind(values)).toCompletableFuture().thenApply(result -> {
            List<Row> rows = new ArrayList<>();
            result.currentPage().forEach(rows::add);
            if (rows.isEmpty()) {
                throw new IllegalStateException("no rows: " + query.getQuery());
            }
            return rows;
        });
    }

    private void administer(String cql) {
        session.execute(SimpleStatement.newInstance(cql).setTimeout(Duration.ofMinutes(2)));
    }
}
