#include "client/store/queue/forgotten.h"

#include <string.h>

#include "base/assert.h"
#include "base/details.h"
#include "client/calls/details.h"
#include "client/secure/handover.h"
#include "client/store/row.h"
#include "proto/content.h"
#include "proto/pair.h"

/* The column `recreation`. It is on the disk, so that no message leaves between the two steps. */
enum recreation { RECREATION_NONE, RECREATION_CREATE, RECREATION_CONFIGURE };

#define GROUP_LOST_TEXT                                                                            \
    "the cluster has lost this group, as after a restore: retry once its owner has written there " \
    "or created it again"

/* What the file has of the conversation. Its texts are in a future's memory. */
struct remembered {
    enum recreation recreation;
    bool was_told;
    bool is_owner;
    struct columba_conversation_change settings;
    const char *other; /* "": it is a group */
};

/* False: the file fails, or there is no memory. */
static bool remembered_read(struct sender *sender, struct columba_future *desk,
                            struct remembered *out)
{
    struct columba_store *store = sender->store;
    *out = (struct remembered){.recreation = RECREATION_NONE};
    database_begin(&store->database, DATABASE_READ);
    sqlite3_stmt *row =
        database_ask(&store->database,
                     "SELECT recreation, NOT has_left AND name != '' AND (members_version > 0 OR"
                     " EXISTS (SELECT 1 FROM message WHERE conversation = ?1 AND state IN (0, 3))),"
                     " role, name, other, title,"
                     " avatar, fields, encryption, history, may_send, may_add, retention_s"
                     " FROM conversation WHERE id = ?1",
                     VALUES(of_id(&sender->conversation)));
    if (desk == NULL) {
        database_fail(&store->database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    } else if (database_row(&store->database, row)) {
        const struct slice name = column_bytes(row, 3);
        const struct slice fields = column_bytes(row, 7);
        *out = (struct remembered){
            .recreation = (enum recreation)column_number(row, 0),
            .was_told = column_number(row, 1) != 0,
            .is_owner = column_number(row, 2) == COLUMBA_ROLE_OWNER,
            .other = call_copy(desk, direct_other(store, name, column_bytes(row, 4))),
            .settings = {.by = store->user,
                         .conversation = call_copy(desk, name),
                         .title = call_copy(desk, column_bytes(row, 5)),
                         .avatar = call_copy(desk, column_bytes(row, 6)),
                         .fields = fields.size > 0 && fields_problem(fields) == NULL
                                       ? call_fields_get(desk, fields)
                                       : NULL,
                         .encryption = (enum columba_encryption)column_number(row, 8),
                         .history = (enum columba_history_from)column_number(row, 9),
                         .may_send = (enum columba_who)column_number(row, 10),
                         .may_add = (enum columba_who)column_number(row, 11),
                         .retention_s = (uint32_t)column_number(row, 12)}};
        if (desk->is_done) {
            database_fail(&store->database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        }
    }
    database_enough(row);
    return database_end(&store->database) == COLUMBA_OK;
}

static bool recreation_set(struct sender *sender, enum recreation recreation)
{
    struct database *database = &sender->store->database;
    database_begin(database, DATABASE_MAKE_SURE);
    database_do(database, "UPDATE conversation SET recreation = ?2 WHERE id = ?1",
                VALUES(of_id(&sender->conversation), of_number(recreation)));
    if (recreation == RECREATION_NONE) {
        title_forget(sender->store, &sender->conversation);
    }
    return database_end(database) == COLUMBA_OK;
}

/* ---- noticing ---- */

static bool conversation_note(struct sender *sender, struct columba_error_info *error)
{
    const struct columba_secure *secure = sender->store->secure;
    struct columba_future *desk = future_create(sender->store->client);
    struct remembered known;
    const bool is_lost = remembered_read(sender, desk, &known) && known.was_told;
    const bool may_create =
        is_lost && (known.other[0] != '\0' || (known.is_owner && secure != NULL &&
                                               secure_has_group(secure, &sender->conversation)));
    if (is_lost && !pair_is_named(slice_of_text(known.settings.conversation))) {
        error_fill(error, ERR_UNKNOWN_CONVERSATION, GROUP_LOST_TEXT);
    }
    columba_future_destroy(desk);
    return may_create && recreation_set(sender, RECREATION_CREATE);
}

bool forgotten_note(struct sender *sender, struct columba_error_info *error)
{
    struct forgotten *forgotten = &sender->forgotten;
    const uint64_t message = sender->change.number == 0 ? sender->number : 0;
    if (forgotten->message != message || forgotten->change != sender->change.number) {
        *forgotten = (struct forgotten){.message = message, .change = sender->change.number};
    }
    bool repeats = false;
    if (error->code == COLUMBA_ERROR_UNKNOWN_CONVERSATION && !forgotten->has_recreated) {
        repeats = forgotten->has_recreated = conversation_note(sender, error);
    } else if (error->code == COLUMBA_ERROR_UNKNOWN_MESSAGE && !forgotten->has_replaced &&
               sender->change.number != 0 && sender->change.kind == CHANGE_DELETION) {
        repeats = forgotten->has_replaced = true;
        forgotten->replaces = sender->change.post;
    }
    if (!repeats) {
        *forgotten = (struct forgotten){.message = 0};
    }
    return repeats;
}

/* ---- a lost message ---- */

/* Inside a transaction. Empty: it is not the user's own stored message, or its deletion has been
 * cancelled. */
static struct slice placeholder_make(struct sender *sender, struct post *out_post)
{
    struct columba_store *store = sender->store;
    struct message_history_row row;
    if (!post_of_number(store, sender->forgotten.replaces, out_post) ||
        out_post->state < COLUMBA_MESSAGE_STORED || out_post->state == COLUMBA_MESSAGE_FAILED ||
        !id_equal(&out_post->conversation, &sender->conversation) ||
        !post_row(store, out_post, &store->scratch, &row)) {
        return slice_of(NULL, 0);
    }
    const struct slice empty = unsent_content(store, out_post, row.content, &sender->arena);
    return empty.data != row.content.data ? empty : slice_of(NULL, 0);
}

/* False: none is needed. It keeps its id however late it is. */
static bool placeholder_send(struct sender *sender, const char *name,
                             struct columba_future **out_request)
{
    struct columba_store *store = sender->store;
    struct post post;
    arena_reset(&sender->arena);
    database_begin(&store->database, DATABASE_WRITE);
    const struct slice content = placeholder_make(sender, &post);
    const enum way way = content.size > 0 ? way_of(store, &post, NULL) : WAY_NONE;
    if (database_end(&store->database) != COLUMBA_OK || way == WAY_NONE) {
        sender->forgotten.replaces = 0;
        return false;
    }
    *out_request = way == WAY_SEALED
                       ? secure_send_content(store->secure, name, &post.id, content, 0)
                       : send_sealed(store->client, &post.conversation, &post.id, content, 0);
    return true;
}

/* ---- a lost conversation ---- */

static struct columba_future *settings_send(struct columba_store *store,
                                            const struct remembered *known)
{
    struct columba_conversation_change change = known->settings;
    change.title = change.title[0] != '\0' ? change.title : NULL;
    change.avatar = change.avatar[0] != '\0' ? change.avatar : NULL;
    if (known->other[0] != '\0') {
        change = (struct columba_conversation_change){.by = change.by,
                                                      .conversation = change.conversation,
                                                      .title = change.title,
                                                      .fields = change.fields,
                                                      .retention_s = change.retention_s,
                                                      .encryption = change.encryption};
    }
    return columba_conversation_set(store->client, &change, NULL);
}

static struct columba_future *creation_send(struct sender *sender, const struct remembered *known)
{
    if (known->other[0] == '\0') {
        return secure_group_users(sender->store->secure, &sender->conversation);
    }
    struct direct direct = {.name = ""};
    strncat(direct.name, known->settings.conversation, COLUMBA_NAME_MAX_BYTES);
    strncat(direct.other, known->other, COLUMBA_NAME_MAX_BYTES);
    return direct_make(sender->store, &direct);
}

/* The keys follow a departure only with the next message, so the story has the last word. */
static bool has_left(struct sender *sender, const char *user)
{
    struct database *database = &sender->store->database;
    sqlite3_stmt *row =
        database_ask(database,
                     "SELECT kind FROM story JOIN story_user ON event = number"
                     " WHERE conversation = ?1 AND name = ?2 ORDER BY id DESC LIMIT 1",
                     VALUES(of_id(&sender->conversation), of_text(user)));
    const bool left = database_row(database, row) && column_number(row, 0) == COLUMBA_STORY_LEFT;
    database_enough(row);
    return left;
}

/* NULL: the file fails, or there is no memory. */
static struct columba_future *group_create(struct sender *sender, struct columba_future *desk,
                                           const struct remembered *known,
                                           const struct columba_secure_group *users)
{
    struct columba_store *store = sender->store;
    const char **members = call_allocate(desk, users->waiting_count + 1, sizeof(members[0]));
    struct columba_conversation_new create = {.name = known->settings.conversation,
                                              .by = store->user,
                                              .kind = COLUMBA_KIND_GROUP,
                                              .encryption = known->settings.encryption};
    database_begin(&store->database, DATABASE_READ);
    for (size_t i = 0; members != NULL && i < users->waiting_count; i++) {
        if (!has_left(sender, users->waiting[i])) {
            members[create.member_count++] = users->waiting[i];
        }
    }
    if (database_end(&store->database) != COLUMBA_OK || members == NULL) {
        return NULL;
    }
    create.members = create.member_count > 0 ? members : NULL;
    return columba_conversation_create(store->client, &create, NULL);
}

/* Every request passes here, so the usual case reads one number. */
static bool is_recreating(struct sender *sender)
{
    struct database *database = &sender->store->database;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *row =
        database_ask(database, "SELECT 1 FROM conversation WHERE id = ?1 AND recreation > 0",
                     VALUES(of_id(&sender->conversation)));
    const bool is_found = database_row(database, row);
    database_enough(row);
    return database_end(database) == COLUMBA_OK && is_found;
}

bool forgotten_request(struct sender *sender, struct columba_future **out_request)
{
    if (sender->forgotten.replaces == 0 && !is_recreating(sender)) {
        return false;
    }
    struct columba_future *desk = future_create(sender->store->client);
    struct remembered known;
    bool is_due = remembered_read(sender, desk, &known) && known.settings.conversation != NULL;
    sender->forgotten.step = known.recreation;
    if (is_due && known.recreation == RECREATION_NONE) {
        is_due = placeholder_send(sender, known.settings.conversation, out_request);
    } else if (is_due && known.recreation == RECREATION_CREATE) {
        *out_request = creation_send(sender, &known);
    } else if (is_due) {
        *out_request = settings_send(sender->store, &known);
    }
    columba_future_destroy(desk);
    return is_due;
}

/* A step that the nodes reject is left out. The repeated message then fails for its own reason. */
bool forgotten_finish(struct sender *sender, const struct columba_future *request,
                      struct columba_future **out_next)
{
    const struct columba_secure_group *users = columba_future_secure_group(request);
    if (sender->forgotten.step == RECREATION_NONE) {
        sender->forgotten.replaces = 0;
        return true;
    }
    if (users == NULL) {
        return recreation_set(sender, sender->forgotten.step == RECREATION_CREATE
                                          ? RECREATION_CONFIGURE
                                          : RECREATION_NONE);
    }
    COLUMBA_ASSERT(sender->forgotten.step == RECREATION_CREATE);
    struct columba_future *desk = future_create(sender->store->client);
    struct remembered known;
    if (remembered_read(sender, desk, &known) && known.settings.conversation != NULL) {
        *out_next = group_create(sender, desk, &known, users);
    }
    columba_future_destroy(desk);
    return *out_next != NULL;
}
