import java.util.Locale;
import java.util.UUID;

/** The schema. A fixed id names a table's folder, so that prepared files can be there first. */
enum Table {
    MESSAGES("conversation int, id bigint, sender int, body blob, PRIMARY KEY (conversation, id)",
            "id DESC", "(conversation, id, sender, body) VALUES (?, ?, ?, ?)"),
    MEMBERS("conversation int, member int, marker bigint, PRIMARY KEY (conversation, member)",
            "member ASC", "(conversation, member, marker) VALUES (?, ?, ?)"),
    INBOX("member int, conversation int, newest bigint, marker bigint, "
            + "PRIMARY KEY (member, conversation)",
            "conversation ASC", "(member, conversation, newest) VALUES (?, ?, ?)"),
    ROWS("part text, item text, number bigint, value blob, PRIMARY KEY (part, item)",
            "item ASC", "(part, item, number, value) VALUES (?, ?, ?, ?)");

    final String create;
    final String insert;
    final String folder;

    Table(String columns, String order, String values) {
        String name = name().toLowerCase(Locale.ROOT);
        String id = new UUID(1, ordinal()).toString();
        // On shared cores, a speculative read only takes CPU from the read that it races.
        create = "CREATE TABLE chat." + name + " (" + columns + ") WITH ID = " + id
                + " AND CLUSTERING ORDER BY (" + order + ") AND speculative_retry = 'NONE'"
                + " AND compression = {'class': 'LZ4Compressor', 'chunk_length_in_kb': 4}";
        insert = "INSERT INTO chat." + name + " " + values;
        folder = "data/chat/" + name + "-" + id.replace("-", "");
    }
}
