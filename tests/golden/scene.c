#include "tests/golden/scene.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/limits.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/content.h"
#include "ring/consistency.h"
#include "tests/golden/abuse.h"
#include "tests/golden/rows.h"
#include "tests/golden/script.h"

static uint32_t level_in(const struct scene *scene, unsigned from)
{
    enum consistency level;
    for (unsigned i = from; i < scene->word_count; i++) {
        if (consistency_from_name(slice_of_text(scene->words[i]), &level)) {
            return level;
        }
    }
    return 0;
}

static struct named_id *named(struct scene *scene, const char *name)
{
    for (unsigned i = 0; i < scene->name_count; i++) {
        if (strcmp(scene->names[i].name, name) == 0) {
            return &scene->names[i];
        }
    }
    return NULL;
}

/* "as M" gives a new id a name, "again M" takes that one; neither: a new one. */
static struct id message_id_in(struct scene *scene, const char *sender, bool *out_again)
{
    struct id sender_id = user(sender);
    const char *how = scene->word_count > 2 ? scene->words[scene->word_count - 2] : "";
    *out_again = strcmp(how, "again") == 0;
    if (*out_again) {
        struct named_id *known = named(scene, scene->words[scene->word_count - 1]);
        COLUMBA_ASSERT(known != NULL);
        return known->id;
    }
    struct id id = stage_message_id(stage_of(scene), &sender_id);
    if (strcmp(how, "as") == 0) {
        COLUMBA_ASSERT(scene->name_count < NAMES_MAX);
        struct named_id *entry = &scene->names[scene->name_count++];
        snprintf(entry->name, sizeof entry->name, "%s", scene->words[scene->word_count - 1]);
        entry->id = id;
    }
    return id;
}

/* The word behind `word`, from the fourth on; NULL: it is not there. */
static const char *word_behind(const struct scene *scene, const char *word)
{
    for (unsigned i = 3; i + 1 < scene->word_count; i++) {
        if (strcmp(scene->words[i], word) == 0) {
            return scene->words[i + 1];
        }
    }
    return NULL;
}

static struct slice content_of(struct scene *scene, const char *sender, const char *text,
                               uint8_t *buffer, size_t size)
{
    const char *mentioned = word_behind(scene, "mentions");
    const char *seconds = word_behind(scene, "lives");
    struct id mention = {{0}};
    struct content content = {.type = CONTENT_TYPE_TEXT,
                              .created_at_ms = stage_unix_ms(stage_of(scene)),
                              .sender = slice_of_text(sender),
                              .body = slice_of_text(text)};
    if (mentioned != NULL) {
        mention = user(mentioned);
        content.mentions = slice_of(mention.bytes, ID_BYTES);
    }
    content.lifetime_s = seconds == NULL ? 0 : (uint32_t)strtoul(seconds, NULL, 10);
    COLUMBA_ASSERT(content_size(&content) <= size);
    content_encode(&content, buffer);
    return slice_of(buffer, content_size(&content));
}

static void play_create(struct scene *scene)
{
    struct message_member members[WORDS_MAX];
    struct message request = {.type = MESSAGE_CONVERSATION_CREATE};
    const char *by = word_behind(scene, "by");
    scene->word_count -= by == NULL ? 0 : 2;
    request.conversation_create.by = slice_of_text(by == NULL ? "" : by);
    for (unsigned i = 3; i < scene->word_count; i++) {
        members[i - 3].name = slice_of_text(scene->words[i]);
    }
    request.conversation_create.name = slice_of_text(word_at(scene, 2));
    request.conversation_create.members = members;
    request.conversation_create.member_count = scene->word_count - 3;
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

/* WHO is "-" for an administrator. */
static void members_ask(struct scene *scene, uint32_t kind, uint32_t role, unsigned first)
{
    struct message_member members[WORDS_MAX];
    struct message request = {.type = MESSAGE_MEMBERS_CHANGE};
    const char *by = word_at(scene, 2);
    for (unsigned i = first; i < scene->word_count; i++) {
        members[i - first].name = slice_of_text(scene->words[i]);
    }
    request.members_change =
        (struct message_members_change){.conversation = conversation(word_at(scene, 3)),
                                        .by = slice_of_text(strcmp(by, "-") == 0 ? "" : by),
                                        .kind = kind,
                                        .role = role,
                                        .members = members,
                                        .member_count = scene->word_count - first};
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

static void play_add(struct scene *scene)
{
    members_ask(scene, ACT_ADD, 0, 4);
}

static void play_remove(struct scene *scene)
{
    members_ask(scene, ACT_REMOVE, 0, 4);
}

static void play_role(struct scene *scene)
{
    members_ask(scene, ACT_ROLE, (uint32_t)(word_at(scene, 4)[0] - '0'), 5);
}

/* By an administrator; 0 SECONDS: for ever. */
static void play_retain(struct scene *scene)
{
    uint32_t seconds = (uint32_t)strtoul(word_at(scene, 3), NULL, 10);
    struct message request = {.type = MESSAGE_CONVERSATION_SET};
    request.conversation_set = (struct message_conversation_set){
        .conversation = conversation(word_at(scene, 2)),
        .retention_s = seconds == 0 ? RETENTION_FOREVER : seconds};
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

static void play_set(struct scene *scene)
{
    struct message request = {.type = MESSAGE_CONVERSATION_SET};
    struct message_conversation_set *set = &request.conversation_set;
    const char *what = word_at(scene, 3);
    set->conversation = conversation(word_at(scene, 2));
    if (strcmp(what, "title") == 0) {
        set->sets_title = true;
        set->title = slice_of_text(word_at(scene, 4));
    } else if (strcmp(what, "joining") == 0) {
        set->history = HISTORY_FROM_JOINING;
    } else {
        COLUMBA_ASSERT(strcmp(what, "admins-send") == 0);
        set->may_send = ADMINS_MAY;
    }
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

static void play_send(struct scene *scene)
{
    uint8_t bytes[512];
    bool again;
    const char *sender = word_at(scene, 2);
    struct message request = {.type = MESSAGE_SEND};
    request.send.conversation = conversation(word_at(scene, 3));
    request.send.message = message_id_in(scene, sender, &again);
    request.send.content = content_of(scene, sender, word_at(scene, 4), bytes, sizeof bytes);
    request.send.consistency = level_in(scene, 5);
    (void)again;
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

static void change_ask(struct scene *scene, uint32_t kind, struct slice content, unsigned level_at)
{
    bool again;
    const char *actor = word_at(scene, 2);
    const struct named_id *message = named(scene, word_at(scene, 4));
    COLUMBA_ASSERT(message != NULL);
    struct message request = {.type = MESSAGE_CHANGE};
    request.change.conversation = conversation(word_at(scene, 3));
    request.change.message = message->id;
    request.change.kind = kind;
    request.change.actor = slice_of_text(actor);
    request.change.content = content;
    request.change.consistency = level_in(scene, level_at);
    request.change.change = message_id_in(scene, actor, &again);
    (void)again;
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

static void play_edit(struct scene *scene)
{
    uint8_t bytes[512];
    struct slice content =
        content_of(scene, word_at(scene, 2), word_at(scene, 5), bytes, sizeof bytes);
    change_ask(scene, CHANGE_EDIT, content, 6);
}

static void play_delete(struct scene *scene)
{
    change_ask(scene, CHANGE_DELETION, slice_of(NULL, 0), 5);
}

static void play_hide(struct scene *scene)
{
    change_ask(scene, CHANGE_HIDING, slice_of(NULL, 0), 5);
}

static void play_report(struct scene *scene)
{
    const struct named_id *message = named(scene, word_at(scene, 4));
    COLUMBA_ASSERT(message != NULL);
    const struct message request = {.type = MESSAGE_REPORT,
                                    .report = {.conversation = conversation(word_at(scene, 3)),
                                               .name = slice_of_text(word_at(scene, 3)),
                                               .reporter = slice_of_text(word_at(scene, 2)),
                                               .message = message->id}};
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

static void play_pin(struct scene *scene)
{
    change_ask(scene, CHANGE_PIN, slice_of(NULL, 0), 5);
}

static void play_unpin(struct scene *scene)
{
    change_ask(scene, CHANGE_UNPIN, slice_of(NULL, 0), 5);
}

static void play_react(struct scene *scene)
{
    uint8_t mark[32] = {0}; /* its flags: not sealed */
    struct slice text = slice_of_text(word_at(scene, 5));
    COLUMBA_ASSERT(text.size < sizeof mark);
    memcpy(mark + 1, text.data, text.size);
    change_ask(scene, CHANGE_REACTION, slice_of(mark, text.size == 0 ? 0 : 1 + text.size), 6);
}

static void play_import(struct scene *scene)
{
    uint8_t bytes[512];
    bool again;
    const char *sender = word_at(scene, 3);
    struct message_history_row row = {.message = message_id_in(scene, sender, &again)};
    row.content = content_of(scene, sender, word_at(scene, 4), bytes, sizeof bytes);
    struct message request = {.type = MESSAGE_HISTORY_IMPORT};
    request.history_import.conversation = conversation(word_at(scene, 2));
    request.history_import.rows = &row;
    request.history_import.row_count = 1;
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

static void play_history(struct scene *scene)
{
    struct message request = {.type = MESSAGE_HISTORY_READ};
    request.history_read.conversation = conversation(word_at(scene, 2));
    request.history_read.consistency = level_in(scene, 3);
    const char *reader = word_behind(scene, "reader");
    if (reader != NULL) {
        request.history_read.reader = user(reader);
    }
    const char *limit = word_behind(scene, "limit");
    request.history_read.limit = limit == NULL ? 0 : (uint32_t)strtoul(limit, NULL, 10);
    request.history_read.only_pinned = word_behind(scene, "pinned") != NULL;
    const char *living = word_behind(scene, "living");
    if (living != NULL) {
        request.history_read.without_deleted = request.history_read.oldest_first = true;
        request.history_read.limit = (uint32_t)strtoul(living, NULL, 10);
    }
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

static void play_get(struct scene *scene)
{
    struct message request = {.type = MESSAGE_CONVERSATION_GET};
    request.conversation_get.conversation = conversation(word_at(scene, 2));
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

static uint32_t list_of(const char *name)
{
    static const char *const names[] = {"all", "unread", "main", "pinned", "archived", "requests"};
    uint32_t list = 0;
    while (list < sizeof(names) / sizeof(names[0]) && strcmp(names[list], name) != 0) {
        list++;
    }
    return list;
}

static void play_inbox(struct scene *scene)
{
    struct message request = {.type = MESSAGE_INBOX_READ};
    request.inbox_read.user = user(word_at(scene, 2));
    request.inbox_read.consistency = level_in(scene, 3);
    for (unsigned i = 3; i < scene->word_count; i++) {
        if (strcmp(scene->words[i], "previews") == 0) {
            request.inbox_read.with_previews = true;
        } else if (strcmp(scene->words[i], "only") == 0) {
            request.inbox_read.conversation = conversation(word_at(scene, i + 1));
        } else if (strcmp(scene->words[i], "list") == 0) {
            request.inbox_read.list = list_of(word_at(scene, i + 1));
        } else if (strcmp(scene->words[i], "limit") == 0) {
            request.inbox_read.limit = (uint32_t)strtoul(word_at(scene, i + 1), NULL, 10);
        } else if (strcmp(scene->words[i], "after") == 0) {
            const struct named_id *last = named(scene, word_at(scene, i + 1));
            COLUMBA_ASSERT(last != NULL);
            request.inbox_read.after_last = last->id;
            request.inbox_read.after = conversation(word_at(scene, i + 2));
        }
    }
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

static void play_choose(struct scene *scene)
{
    struct message request = {.type = MESSAGE_INBOX_SET};
    struct message_inbox_set *set = &request.inbox_set;
    set->user = user(word_at(scene, 2));
    set->conversation = conversation(word_at(scene, 3));
    for (unsigned i = 4; i < scene->word_count; i++) {
        const char *word = scene->words[i];
        bool is_so = strncmp(word, "not-", 4) != 0;
        word += is_so ? 0 : 4;
        if (strcmp(word, "muted") == 0) {
            set->choices |= INBOX_CHOICE_MUTED;
            set->muted_until_ms = is_so ? UINT64_MAX : 0;
        } else if (strcmp(word, "archived") == 0) {
            set->choices |= INBOX_CHOICE_ARCHIVED;
            set->is_archived = is_so;
        } else if (strcmp(word, "pinned") == 0) {
            set->choices |= INBOX_CHOICE_PINNED;
            set->is_pinned = is_so;
        } else if (strcmp(word, "marked") == 0) {
            set->choices |= INBOX_CHOICE_MARKED_UNREAD;
            set->is_marked_unread = is_so;
        } else if (strcmp(word, "accepted") == 0) {
            set->choices |= INBOX_CHOICE_ACCEPTED;
        } else if (strcmp(word, "drafted") == 0) {
            set->choices |= INBOX_CHOICE_DRAFT;
            set->draft = slice_of_text(is_so ? "draft" : "");
        }
    }
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

/* The user's name, for the others who hear of a mark; else none do. */
static struct slice name_to_tell(const struct scene *scene)
{
    bool is_told = scene->word_count > 5 && strcmp(scene->words[5], "told") == 0;
    return slice_of_text(is_told ? word_at(scene, 2) : "");
}

static void play_mark(struct scene *scene)
{
    const struct named_id *up_to = named(scene, word_at(scene, 4));
    COLUMBA_ASSERT(up_to != NULL);
    struct message request = {.type = MESSAGE_MARK_READ};
    request.mark_read.user = user(word_at(scene, 2));
    request.mark_read.conversation = conversation(word_at(scene, 3));
    request.mark_read.up_to = up_to->id;
    request.mark_read.consistency = level_in(scene, 5);
    request.mark_read.name = name_to_tell(scene);
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

static void play_deliver(struct scene *scene)
{
    const struct named_id *up_to = named(scene, word_at(scene, 4));
    COLUMBA_ASSERT(up_to != NULL);
    const struct message_delivered_mark mark = {.conversation = conversation(word_at(scene, 3)),
                                                .up_to = up_to->id};
    struct message request = {.type = MESSAGE_MARK_DELIVERED};
    request.mark_delivered.user = user(word_at(scene, 2));
    request.mark_delivered.marks = &mark;
    request.mark_delivered.mark_count = 1;
    request.mark_delivered.name = name_to_tell(scene);
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

static void play_members(struct scene *scene)
{
    struct message request = {.type = MESSAGE_MEMBERS_READ};
    request.members_read.conversation = conversation(word_at(scene, 2));
    request.members_read.consistency = level_in(scene, 3);
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

/* Each time a new session of the user's one device. */
static void play_listen(struct scene *scene)
{
    struct message request = {.type = MESSAGE_SYNC};
    request.sync.user = user(word_at(scene, 2));
    request.sync.device = request.sync.user;
    request.sync.session = ++scene->sessions;
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

static void play_group_max(struct scene *scene)
{
    COLUMBA_ASSERT(scene->stage == NULL);
    scene->limits.group_max = (uint32_t)strtoul(word_at(scene, 1), NULL, 10);
}

static void play_followed_max(struct scene *scene)
{
    COLUMBA_ASSERT(scene->stage == NULL);
    scene->limits.followed_max = (uint32_t)strtoul(word_at(scene, 1), NULL, 10);
}

static void play_quota(struct scene *scene)
{
    COLUMBA_ASSERT(scene->stage == NULL);
    scene->limits.quotas.rate[QUOTA_USER][QUOTA_BYTES] = strtoull(word_at(scene, 1), NULL, 10);
}

static void play_history_cache(struct scene *scene)
{
    COLUMBA_ASSERT(scene->stage == NULL);
    scene->limits.history_cache_bytes = strtoull(word_at(scene, 1), NULL, 10);
}

static void play_fingerprints(struct scene *scene)
{
    COLUMBA_ASSERT(scene->stage == NULL);
    scene->limits.uses_fingerprints = true;
}

static void play_hint_window(struct scene *scene)
{
    COLUMBA_ASSERT(scene->stage == NULL);
    scene->limits.hint_window_ms = strtoull(word_at(scene, 1), NULL, 10);
}

static void play_hint_max(struct scene *scene)
{
    COLUMBA_ASSERT(scene->stage == NULL);
    scene->limits.hint_bytes_max = strtoull(word_at(scene, 1), NULL, 10);
}

static void play_pushes(struct scene *scene)
{
    COLUMBA_ASSERT(scene->stage == NULL);
    scene->limits.wakes_devices = true;
}

static void play_hurries(struct scene *scene)
{
    COLUMBA_ASSERT(scene->stage == NULL);
    scene->limits.hurries = true;
}

static void play_compares(struct scene *scene)
{
    COLUMBA_ASSERT(scene->stage == NULL);
    scene->limits.compares = true;
}

static void play_repair(struct scene *scene)
{
    stage_repair(stage_of(scene), node_at(scene, 1));
}

static void play_device(struct scene *scene)
{
    struct message request = {.type = MESSAGE_DEVICE_SET};
    request.device_set.user = slice_of_text(word_at(scene, 2));
    request.device_set.device = slice_of_text(word_at(scene, 3));
    request.device_set.push_token = request.device_set.user;
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

static void play_cas(struct scene *scene)
{
    struct id id = id_of_name(ID_REGISTER, slice_of_text(word_at(scene, 2)));
    struct message request = {.type = MESSAGE_REGISTER_READ, .register_read = {.id = id}};
    if (scene->word_count > 3) {
        /* "take": whoever is first gets the value, and nobody else. */
        struct slice value = slice_of_text(word_at(scene, 4));
        bool takes = slice_equal(value, slice_of_text("take"));
        request = (struct message){
            .type = MESSAGE_REGISTER_CHANGE,
            .register_change = {
                .id = id,
                .operation = id_of_name(
                    ID_REGISTER, slice_of_text(takes ? word_at(scene, 1) : word_at(scene, 4))),
                .revision = strtoull(word_at(scene, 3), NULL, 10),
                .value = takes ? slice_of(NULL, 0) : value,
                .takes = takes}};
    }
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

static void play_wait(struct scene *scene)
{
    stage_wait(stage_of(scene), strtoull(word_at(scene, 1), NULL, 10));
}

static void play_in(struct scene *scene)
{
    stage_keyspace(stage_of(scene), word_at(scene, 1)[0] == '1' ? 1 : 0);
}

static void play_kill(struct scene *scene)
{
    stage_node_dies(stage_of(scene), node_at(scene, 1));
}

static void play_back(struct scene *scene)
{
    stage_node_returns(stage_of(scene), node_at(scene, 1));
}

static void play_restart(struct scene *scene)
{
    stage_node_restarts(stage_of(scene), node_at(scene, 1));
}

static void play_cut(struct scene *scene)
{
    stage_link_set(stage_of(scene), node_at(scene, 1), node_at(scene, 2), true);
}

static void play_join(struct scene *scene)
{
    stage_link_set(stage_of(scene), node_at(scene, 1), node_at(scene, 2), false);
}

static void play_silent(struct scene *scene)
{
    stage_node_falls_silent(stage_of(scene), node_at(scene, 1),
                            (uint32_t)strtoul(word_at(scene, 2), NULL, 10));
}

static void play_heard(struct scene *scene)
{
    stage_node_speaks(stage_of(scene), node_at(scene, 1));
}

static void play_hold(struct scene *scene)
{
    stage_node_hold(stage_of(scene), node_at(scene, 1));
}

static void play_release(struct scene *scene)
{
    stage_node_release(stage_of(scene), node_at(scene, 1));
}

static void play_full(struct scene *scene)
{
    stage_node_full(stage_of(scene), node_at(scene, 1), true);
}

static void play_freed(struct scene *scene)
{
    stage_node_full(stage_of(scene), node_at(scene, 1), false);
}

static void play_clock_wrong(struct scene *scene)
{
    stage_clock_judged(stage_of(scene), node_at(scene, 1), false);
}

static void play_clock_right(struct scene *scene)
{
    stage_clock_judged(stage_of(scene), node_at(scene, 1), true);
}

static void play_clocks(struct scene *scene)
{
    stage_clocks_jump(stage_of(scene), strtoll(word_at(scene, 1), NULL, 10));
}

static void play_hints(struct scene *scene)
{
    const char *order = word_at(scene, 2);
    bool gives_up = strcmp(order, "truncate") == 0;
    stage_hints(stage_of(scene), node_at(scene, 1), strcmp(order, "pause") == 0, gives_up);
}

static void play_reads(struct scene *scene)
{
    stage_reads_fail(stage_of(scene), node_at(scene, 1), strcmp(word_at(scene, 2), "fail") == 0);
}

static void play_stall(struct scene *scene)
{
    stage_disk_stalls(stage_of(scene), node_at(scene, 1), true);
}

static void play_resume(struct scene *scene)
{
    stage_disk_stalls(stage_of(scene), node_at(scene, 1), false);
}

static void play_fail_commits(struct scene *scene)
{
    stage_commits_fail(stage_of(scene), node_at(scene, 1));
}

static const struct {
    const char *word;
    void (*play)(struct scene *scene);
} commands[] = {
    {"group-max", play_group_max},
    {"followed-max", play_followed_max},
    {"quota", play_quota},
    {"limit", play_limit},
    {"pushes", play_pushes},
    {"compares", play_compares},
    {"hurries", play_hurries},
    {"fingerprints", play_fingerprints},
    {"history-cache", play_history_cache},
    {"hint-window", play_hint_window},
    {"hint-max", play_hint_max},
    {"as", play_as},
    {"group", play_group},
    {"report", play_report},
    {"contact", play_contact},
    {"contacts", play_contacts},
    {"typing", play_typing},
    {"device", play_device},
    {"cas", play_cas},
    {"row", play_row},
    {"row-if", play_row_if},
    {"rows", play_rows},
    {"in", play_in},
    {"create", play_create},
    {"add", play_add},
    {"remove", play_remove},
    {"role", play_role},
    {"retain", play_retain},
    {"set", play_set},
    {"send", play_send},
    {"edit", play_edit},
    {"delete", play_delete},
    {"hide", play_hide},
    {"pin", play_pin},
    {"unpin", play_unpin},
    {"react", play_react},
    {"import", play_import},
    {"history", play_history},
    {"get", play_get},
    {"inbox", play_inbox},
    {"mark", play_mark},
    {"choose", play_choose},
    {"deliver", play_deliver},
    {"members", play_members},
    {"listen", play_listen},
    {"kill", play_kill},
    {"back", play_back},
    {"restart", play_restart},
    {"cut", play_cut},
    {"join", play_join},
    {"silent", play_silent},
    {"heard", play_heard},
    {"hold", play_hold},
    {"release", play_release},
    {"full", play_full},
    {"freed", play_freed},
    {"fail-commits", play_fail_commits},
    {"reads", play_reads},
    {"stall", play_stall},
    {"resume", play_resume},
    {"hints", play_hints},
    {"repair", play_repair},
    {"wait", play_wait},
    {"clock-wrong", play_clock_wrong},
    {"clock-right", play_clock_right},
    {"clocks", play_clocks},
};

/* Splits in place at spaces, "…" is one word, # ends the command. */
static void words_split(struct scene *scene, char *line)
{
    scene->word_count = 0;
    memset(scene->words, 0, sizeof scene->words);
    for (char *at = line; scene->word_count < WORDS_MAX;) {
        at += strspn(at, " ");
        if (*at == '\0' || *at == '#') {
            return;
        }
        bool is_quoted = *at == '"';
        char *word = is_quoted ? ++at : at;
        at += strcspn(at, is_quoted ? "\"" : " ");
        scene->words[scene->word_count++] = word;
        if (*at == '\0') {
            return;
        }
        *at++ = '\0';
    }
}

static int command_play(struct scene *scene, char *line)
{
    words_split(scene, line);
    for (size_t i = 0; scene->word_count > 0 && i < sizeof commands / sizeof commands[0]; i++) {
        if (strcmp(scene->words[0], commands[i].word) == 0) {
            commands[i].play(scene);
            return 0;
        }
    }
    return -1;
}

static int line_play(struct scene *scene, const char *name, unsigned number, char *line)
{
    bool is_result = strncmp(line, "  ", 2) == 0;
    if (is_result) {
        return 0;
    }
    fprintf(scene->out, "%s\n", line);
    if (line[0] == '>' && command_play(scene, line + 1) != 0) {
        fprintf(stderr, "%s:%u: this is no command (tests/golden/scene.h)\n", name, number);
        return -1;
    }
    return 0;
}

/* Operators go by them; and work that is done in vain shows here where no frame tells of it. */
static void counters_print(FILE *out, const struct core_counters *before)
{
    const struct core_counters *now = stage_counted();
#define X(name, text)                                                                              \
    if (now->name != before->name && strcmp(#name, "operation_bytes") != 0) {                      \
        fprintf(out, "  all nodes count " #name ": %" PRIu64 "\n", now->name - before->name);      \
    }
    CORE_COUNTERS(X)
#undef X
}

int scene_play(const char *name, const char *script, FILE *out)
{
    struct scene scene = {
        .out = out,
        .limits = {.group_max = FANOUT_MEMBERS_DEFAULT, .configure = stage_tables_shrink}};
    char *lines = strdup(script);
    COLUMBA_ASSERT(lines != NULL);
    int result = 0;
    unsigned number = 0;
    for (char *line = lines; result == 0 && *line != '\0';) {
        size_t length = strcspn(line, "\n");
        char *next = line + length + (line[length] == '\n' ? 1 : 0);
        line[length] = '\0';
        result = line_play(&scene, name, ++number, line);
        line = next;
    }
    free(lines);
    if (scene.stage != NULL) {
        const struct core_counters before = *stage_counted();
        stage_destroy(scene.stage);
        counters_print(out, &before);
    }
    return result;
}

char *scene_read(const char *path)
{
    FILE *file = fopen(path, "r");
    if (file == NULL) {
        perror(path);
        return NULL;
    }
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    COLUMBA_ASSERT(out != NULL);
    for (int c = getc(file); c != EOF; c = getc(file)) {
        putc(c, out);
    }
    fclose(out);
    fclose(file);
    return text;
}
