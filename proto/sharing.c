#include "proto/sharing.h"

#include "base/assert.h"
#include "base/cursor.h"
#include "base/limits.h"
#include "proto/file_rows.h"

#define SHARING_BITS 3u
#define OWNER_BYTES 12u
#define TOKEN_KEY_BYTES 32u

/* A register says by an id whose it is: its name may not be longer than the user's. */
#define ROSTER "mls roster "
#define WELCOMES "mls welcomes"
#define HIDINGS "mls hidings"
#define EPOCHS "mls epoch "
#define COMMITS "mls changes"
#define PARTS "mls parts"
/* The first byte of a row's key in PARTS (client/secure/groups/parts.c). */
#define PART_OF_COMMIT 1U

/* The first that the name begins with counts. */
struct rule {
    const char *begin;
    enum sharing sharing;
};

static const struct rule rules[] = {
    /* The partition's key begins with the user's name, and a zero byte if something follows. */
    {"mls devices", SHARED_BY_OWNER},   {"mls packages", SHARED_BY_OWNER},
    {"mls deletions", SHARED_BY_OWNER}, {"mls files", SHARED_BY_OWNER},
    {"mls counts", SHARED_BY_OWNER},    {"mls history", SHARED_BY_OWNER},
    {ROSTER, SHARED_BY_OWNER},          {"mls ", SHARED_WITH_ALL},
};

static bool begins_with(struct slice name, struct slice begin)
{
    return name.size >= begin.size && memcmp(name.data, begin.data, begin.size) == 0;
}

static enum sharing sharing_of_name(struct slice name)
{
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++) {
        if (begins_with(name, slice_of_text(rules[i].begin))) {
            return rules[i].sharing;
        }
    }
    return SHARED_WITH_NOBODY;
}

bool sharing_covers(struct slice name)
{
    return sharing_of_name(name) != SHARED_WITH_NOBODY;
}

/* Up to the next zero byte, and what is behind it. */
static struct slice part_take(struct slice *name)
{
    const uint8_t *end = memchr(name->data, 0, name->size);
    size_t size = end == NULL ? name->size : (size_t)(end - name->data);
    struct slice part = slice_of(name->data, size);
    size += end != NULL;
    *name = slice_of(name->data + size, name->size - size);
    return part;
}

static struct id owner_of(struct slice name)
{
    char text[ID_TEXT_BYTES] = "";
    struct id owner = {{0}};
    if (!begins_with(name, slice_of_text(ROSTER))) {
        part_take(&name); /* the table's */
        return id_of_name(ID_USER, part_take(&name));
    }
    size_t size = name.size - strlen(ROSTER);
    if (size == ID_TEXT_BYTES - 1) {
        memcpy(text, name.data + strlen(ROSTER), size);
    }
    (void)id_from_text(text, &owner); /* else it is nobody's */
    return owner;
}

struct id sharing_id(enum id_kind kind, struct slice name)
{
    struct id id = id_of_name(kind, name);
    enum sharing sharing = sharing_of_name(name);
    if (sharing == SHARED_BY_OWNER) {
        struct id owner = owner_of(name);
        memcpy(id.bytes, owner.bytes, OWNER_BYTES);
    }
    id.bytes[ID_BYTES - 1] = (uint8_t)((id.bytes[ID_BYTES - 1] & ~SHARING_BITS) | sharing);
    return id;
}

struct id sharing_token_id(const uint8_t *key)
{
    /* No name that an application can give has a zero byte. */
    static const char begin[] = "token";
    uint8_t name[sizeof begin + TOKEN_KEY_BYTES];
    memcpy(name, begin, sizeof begin);
    memcpy(name + sizeof begin, key, TOKEN_KEY_BYTES);
    return sharing_id(ID_REGISTER, slice_of(name, sizeof name));
}

struct id sharing_maker_id(const struct id *conversation)
{
    static const char begin[] = "maker"; /* with its zero byte, as a token's */
    uint8_t name[sizeof begin + ID_BYTES];
    memcpy(name, begin, sizeof begin);
    memcpy(name + sizeof begin, conversation->bytes, ID_BYTES);
    struct id id = sharing_id(ID_REGISTER, slice_of(name, sizeof name));
    id_keyspace_set(&id, id_keyspace(conversation));
    return id;
}

struct id sharing_row_id(const struct id *partition, struct slice key)
{
    static const char begin[] = "row"; /* with its zero byte, as a token's */
    uint8_t buffer[sizeof begin + ID_BYTES + WIDE_KEY_MAX_BYTES];
    struct writer name = writer_of(buffer, sizeof buffer);
    writer_bytes(&name, slice_of(begin, sizeof begin));
    writer_bytes(&name, slice_of(partition->bytes, ID_BYTES));
    writer_bytes(&name, key);
    COLUMBA_ASSERT(!name.failed);
    struct id id = sharing_id(ID_REGISTER, writer_done(&name));
    id_keyspace_set(&id, id_keyspace(partition));
    return id;
}

static unsigned sharing_of(const struct id *id)
{
    return id->bytes[ID_BYTES - 1] & SHARING_BITS;
}

bool sharing_may_read(const struct id *id)
{
    return sharing_of(id) == SHARED_WITH_ALL || sharing_of(id) == SHARED_BY_OWNER;
}

bool sharing_may_write(const struct id *id, const struct id *user)
{
    return sharing_of(id) == SHARED_WITH_ALL ||
           (sharing_of(id) == SHARED_BY_OWNER && memcmp(id->bytes, user->bytes, OWNER_BYTES) == 0);
}

bool sharing_row_is_public(struct slice key, struct slice column, bool is_id_known)
{
    static const struct {
        const char *name;
        bool needs_id;
    } columns[] = {
        {"device", false}, {"package", false}, {"nonce", true},     {"data", true},
        {"closing", true}, {"key", true},      {"signature", true},
    };
    for (size_t i = 0; i < sizeof columns / sizeof *columns; i++) {
        if (slice_equal(column, slice_of_text(columns[i].name))) {
            return is_id_known || !columns[i].needs_id;
        }
    }
    return key.size == sizeof(uint64_t); /* a batch of key packages, whose columns are numbers */
}

/* ---- what belongs to a group ---- */

bool sharing_needs_name(const struct id *id)
{
    return sharing_of(id) == SHARED_WITH_ALL;
}

/* The third word. */
static bool conversation_of_register(struct slice name, struct id *out_conversation)
{
    char text[ID_TEXT_BYTES] = "";
    size_t at = 0;
    for (unsigned spaces = 0; spaces < 2 && at < name.size; at++) {
        spaces += name.data[at] == ' ';
    }
    if (name.size - at < ID_TEXT_BYTES - 1) {
        return false;
    }
    memcpy(text, name.data + at, ID_TEXT_BYTES - 1);
    return id_from_text(text, out_conversation);
}

static bool conversation_of_row(struct slice name, struct slice row, struct id *out_conversation)
{
    struct slice table = part_take(&name);
    const bool is_mailbox = slice_equal(table, slice_of_text(WELCOMES)) ||
                            slice_equal(table, slice_of_text(SHARING_RESENDS));
    struct slice key = is_mailbox ? row : name;
    return key.size >= ID_BYTES && id_from_slice(slice_of(key.data, ID_BYTES), out_conversation);
}

static bool is_named_truly(const struct sharing_place *place)
{
    if (sharing_of_name(place->name) != SHARED_WITH_ALL) {
        return false;
    }
    struct id named = sharing_id(place->kind, place->name);
    id_keyspace_set(&named, id_keyspace(&place->id));
    return id_equal(&named, &place->id);
}

static bool is_of_table(const struct sharing_place *place, const char *table)
{
    struct slice rest = place->name;
    return is_named_truly(place) && slice_equal(part_take(&rest), slice_of_text(table));
}

/* The partition's key begins with the user's name. */
static bool is_of_user(const struct sharing_place *place, const struct id *user)
{
    struct slice rest = place->name;
    part_take(&rest); /* the table's */
    const struct id owner = id_of_name_beside(&place->id, ID_USER, part_take(&rest));
    return id_equal(&owner, user);
}

/* The row's key has the user's id at this offset, in no keyspace. */
static bool key_has_user(const struct sharing_place *place, size_t at, const struct id *user)
{
    struct id plain = *user;
    id_keyspace_set(&plain, 0);
    return place->row.size >= at + ID_BYTES &&
           memcmp(place->row.data + at, plain.bytes, ID_BYTES) == 0;
}

bool sharing_is_private(const struct sharing_place *place, const struct id *user)
{
    if (is_of_table(place, FILE_LEDGER_TABLE)) {
        return place->row.size == sizeof(struct file_id) + 1 && key_has_user(place, 0, user);
    }
    if (is_of_table(place, FILE_REFERENCES_TABLE)) {
        return key_has_user(place, 0, user);
    }
    if (is_of_table(place, FILE_CHECKS_TABLE)) {
        return key_has_user(place, sizeof(uint64_t) + sizeof(struct file_id), user);
    }
    return (is_of_table(place, HIDINGS) || is_of_table(place, SHARING_RESENDS)) &&
           is_of_user(place, user);
}

enum sharing_writers sharing_writers_of(const struct sharing_place *place,
                                        struct id *out_conversation)
{
    if (!is_named_truly(place) || is_of_table(place, HIDINGS)) {
        return WRITERS_NONE;
    }
    bool is_register = place->kind == ID_REGISTER;
    if (is_register && begins_with(place->name, slice_of_text("mls claims "))) {
        return WRITERS_CLAIMANTS;
    }
    if (is_register ? !conversation_of_register(place->name, out_conversation)
                    : !conversation_of_row(place->name, place->row, out_conversation)) {
        return WRITERS_NONE;
    }
    id_keyspace_set(out_conversation, id_keyspace(&place->id));
    return WRITERS_MEMBERS;
}

enum sharing_readers sharing_readers_of(const struct sharing_place *place, const struct id *user,
                                        struct id *out_conversation)
{
    if (is_of_table(place, FILE_LEDGER_TABLE) && key_has_user(place, 0, user)) {
        return READERS_THIS_USER;
    }
    if (is_of_table(place, WELCOMES) || is_of_table(place, SHARING_RESENDS) ||
        is_of_table(place, HIDINGS)) {
        return is_of_user(place, user) ? READERS_THIS_USER : READERS_NOT_THIS_USER;
    }
    switch (sharing_writers_of(place, out_conversation)) {
    case WRITERS_MEMBERS:
        return READERS_MEMBERS;
    case WRITERS_CLAIMANTS:
        return READERS_THIS_USER;
    case WRITERS_NONE:
        break;
    }
    return READERS_NOT_THIS_USER;
}

/* A commit is readable if the epoch that it ends began in the member's time. */
static uint64_t epoch_before(uint64_t epoch)
{
    return epoch == 0 || epoch == SHARING_EPOCH_ANY ? epoch : epoch - 1;
}

/* The name's last word. No device reads a register whose number is malformed or overflows. */
static uint64_t epoch_of_register(struct slice name)
{
    uint64_t epoch = 0;
    for (size_t at = strlen(EPOCHS) + ID_TEXT_BYTES; at < name.size; at++) {
        epoch = epoch * 10 + (uint64_t)(name.data[at] - '0');
    }
    return epoch;
}

bool sharing_epoch_of(const struct sharing_place *place, uint64_t *out_epoch)
{
    struct reader key = reader_of(place->row);
    if (place->kind == ID_REGISTER) {
        if (!begins_with(place->name, slice_of_text(EPOCHS))) {
            return false;
        }
        *out_epoch = epoch_before(epoch_of_register(place->name));
        return true;
    }
    const bool is_part = is_of_table(place, PARTS);
    if (!is_part && !is_of_table(place, COMMITS)) {
        return false;
    }
    const bool is_commit = is_part && reader_u8(&key) == PART_OF_COMMIT;
    const uint64_t epoch = reader_u64(&key);
    *out_epoch = key.failed ? SHARING_EPOCH_ANY : is_commit ? epoch_before(epoch) : epoch;
    return true;
}

struct id sharing_commits_id(const struct id *conversation)
{
    uint8_t name[sizeof COMMITS + ID_BYTES];
    struct id plain = *conversation;
    id_keyspace_set(&plain, 0);
    memcpy(name, COMMITS, sizeof COMMITS);
    memcpy(name + sizeof COMMITS, plain.bytes, ID_BYTES);
    struct id id = sharing_id(ID_WIDE, slice_of(name, sizeof name));
    id_keyspace_set(&id, id_keyspace(conversation));
    return id;
}
