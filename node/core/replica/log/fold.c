#include "node/core/replica/log/fold.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/slots.h"
#include "base/sort.h"
#include "node/core/replica/log/log_recovery.h"
#include "node/core/replica/page/newest.h"
#include "node/core/state.h"
#include "ring/token.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"

/* Cells of an inbox row besides the unread set. */
#define INBOX_FRAGMENT_BYTES 128u
#define FOLLOWED_FRAGMENT_BYTES 32u
/* The first events of a crowded tail can belong to all of its users, and every replica would fold
 * them in the same second. So each new event pays for this many, apart from a small burst. */
#define FOLDED_PER_EVENT 4u
#define FOLD_BURST_EVENTS 4096u

static const uint8_t channel_flag = INBOX_FLAG_CHANNEL;

struct user_event {
    struct id conversation;
    struct id message;
    uint32_t lifetime_s;
    uint8_t kind;   /* enum happening */
    uint8_t flags;  /* enum event_flag */
    uint32_t group; /* a place in groups.groups */
};

static int event_compare(const void *a, const void *b)
{
    const struct user_event *left = a;
    const struct user_event *right = b;
    return id_compare(&left->message, &right->message);
}

static bool makes_unread(const struct user_event *event)
{
    return event->kind == HAPPENED_MESSAGE && (event->flags & EVENT_IS_OWN) == 0;
}

static bool makes_deleted(const struct user_event *event)
{
    return event->kind == HAPPENED_DELETION || event->kind == HAPPENED_HIDING;
}

static bool makes_mentioned(const struct user_event *event)
{
    return makes_unread(event) && (event->flags & EVENT_MENTIONS) != 0;
}

/* Ids of the messages of such events, ascending, each once; returns their bytes. */
static size_t ids_collect(const struct user_event *events, uint32_t count,
                          bool (*is_such)(const struct user_event *event), uint8_t *out_ids)
{
    size_t size = 0;
    for (uint32_t i = 0; i < count; i++) {
        const uint8_t *id = events[i].message.bytes;
        bool repeated = size > 0 && memcmp(out_ids + size - ID_BYTES, id, ID_BYTES) == 0;
        if (is_such(&events[i]) && !repeated) {
            memcpy(out_ids + size, id, ID_BYTES);
            size += ID_BYTES;
        }
    }
    return size;
}

static int life_compare(const void *a, const void *b)
{
    return id_bytes_compare(a, b);
}

/* Ascending, each once; returns their bytes. */
static size_t lives_order(uint8_t *lives, size_t bytes)
{
    size_t size = ID_BYTES;
    sort_heap(lives, bytes / ID_BYTES, ID_BYTES, life_compare);
    for (size_t at = ID_BYTES; at < bytes; at += ID_BYTES) {
        bool repeated = life_compare(lives + size - ID_BYTES, lives + at) == 0;
        memmove(lives + size, lives + at, ID_BYTES);
        size += repeated ? 0 : ID_BYTES;
    }
    return size;
}

/* The lifetimes of messages that have one, ascending, each once; returns their bytes. That is the
 * order of their ids, unless one was sent again, perhaps under another retention, or two senders
 * have chosen ids that begin alike. */
static size_t lives_collect(const struct user_event *events, uint32_t count, uint8_t *out_lives)
{
    size_t size = 0;
    bool ascend = true;
    for (uint32_t i = 0; i < count; i++) {
        if (makes_unread(&events[i]) && events[i].lifetime_s > 0) {
            struct id life = inbox_life_of(&events[i].message, events[i].lifetime_s);
            ascend &= size == 0 || life_compare(out_lives + size - ID_BYTES, life.bytes) < 0;
            memcpy(out_lives + size, life.bytes, ID_BYTES);
            size += ID_BYTES;
        }
    }
    return ascend ? size : lives_order(out_lives, size);
}

/* NULL: no message among them. */
static const struct id *newest_message(const struct user_event *events, uint32_t count)
{
    for (uint32_t i = count; i-- > 0;) {
        if (events[i].kind == HAPPENED_MESSAGE) {
            return &events[i].message;
        }
    }
    return NULL;
}

/* Since which version the conversation is a channel; 0: nothing says so. */
static uint64_t channel_version(const struct user_event *events, uint32_t count)
{
    uint64_t version = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint64_t its = bytes_get_u64_be(events[i].message.bytes);
        if (event_begins_following(events[i].kind, events[i].flags) && its > version) {
            version = its;
        }
    }
    return version;
}

/* Whether the user is in the conversation, by the newest act that says so; 0: nothing does. */
static uint64_t membership_version(const struct user_event *events, uint32_t count,
                                   uint8_t *out_membership)
{
    uint64_t version = 0;
    for (uint32_t i = 0; i < count; i++) {
        bool is_in = events[i].kind == HAPPENED_JOINED || events[i].kind == HAPPENED_CHANNEL;
        bool is_act = is_in || events[i].kind == HAPPENED_LEFT;
        uint64_t its = is_act ? bytes_get_u64_be(events[i].message.bytes) : 0;
        if (its > version) {
            version = its;
            *out_membership = events[i].kind == HAPPENED_CHANNEL ? INBOX_WAS_IN
                              : is_in                            ? INBOX_IS_IN
                                                                 : INBOX_HAS_LEFT;
        }
    }
    return version;
}

/* The ids of such events, the highest `max` of them, as a cell. `*place` has room for all. */
static void set_write(struct row_writer *row, uint8_t column, const struct user_event *events,
                      uint32_t count, bool (*is_such)(const struct user_event *event), uint32_t max,
                      uint8_t **place)
{
    size_t size = ids_collect(events, count, is_such, *place);
    size_t kept = size < max * (size_t)ID_BYTES ? size : max * (size_t)ID_BYTES;
    if (size > 0) {
        row_writer_cell(
            row, &(struct cell){.column = column, .value = slice_of(*place + size - kept, kept)});
    }
    *place += size;
}

/* One conversation's events become one row fragment. */
static bool conversation_fold(struct core *core, struct row_key *key,
                              const struct user_event *events, uint32_t count)
{
    COLUMBA_ASSERT(count > 0 && count <= FOLD_EVENTS_MAX);
    COLUMBA_ASSERT(id_compare(&events[0].message, &events[count - 1].message) <= 0);
    COLUMBA_ASSERT((key->table == TABLE_INBOX) == (key->clustering_size == ID_BYTES));
    /* An event is of a message that is unread, and perhaps mentions the user, or is deleted. */
    size_t room = INBOX_FRAGMENT_BYTES + 3 * count * (size_t)ID_BYTES;
    uint8_t *ids = effects_allocate(&core->effects, 2 * count * (size_t)ID_BYTES);
    uint8_t *lifetimes = effects_allocate(&core->effects, (count + 1) * (size_t)ID_BYTES);
    uint8_t *buffer = effects_allocate(&core->effects, room);
    if (ids == NULL || lifetimes == NULL || buffer == NULL) {
        return false;
    }
    const uint8_t *sets = ids;
    /* Cells whose value alone decides a merge carry no stamp: however a replica groups the same
     * events into folds, it makes the same bytes. */
    struct row_writer row;
    row_writer_init(&row, buffer, room);
    const struct id *newest = newest_message(events, count);
    if (newest != NULL) {
        row_writer_cell(&row, &(struct cell){.column = COLUMN_INBOX_LAST,
                                             .value = slice_of(newest->bytes, ID_BYTES)});
    }
    set_write(&row, COLUMN_INBOX_UNREAD, events, count, makes_unread, UNREAD_IDS_MAX, &ids);
    uint64_t channel_since = channel_version(events, count);
    if (channel_since > 0) {
        row_writer_cell(&row, &(struct cell){.column = COLUMN_INBOX_FLAGS,
                                             .timestamp = channel_since,
                                             .value = slice_of(&channel_flag, 1)});
    }
    set_write(&row, COLUMN_INBOX_DELETED, events, count, makes_deleted, UNREAD_IDS_MAX, &ids);
    uint8_t membership;
    uint64_t act = membership_version(events, count, &membership);
    if (act > 0) {
        row_writer_cell(&row, &(struct cell){.column = COLUMN_INBOX_MEMBERSHIP,
                                             .timestamp = act,
                                             .value = slice_of(&membership, 1)});
    }
    set_write(&row, COLUMN_INBOX_MENTIONED, events, count, makes_mentioned, MENTION_IDS_MAX, &ids);
    COLUMBA_ASSERT((size_t)(ids - sets) <= 2 * count * (size_t)ID_BYTES);
    size_t lives = lives_collect(events, count, lifetimes);
    if (lives > 0) {
        row_writer_cell(&row, &(struct cell){.column = COLUMN_INBOX_LIVES,
                                             .value = slice_of(lifetimes, lives)});
    }
    memcpy(key->clustering, events[0].conversation.bytes, ID_BYTES);
    struct key_bytes bytes = row_key_encode(key);
    struct slice done = row_writer_done(&row);
    if (row.cells == 0) {
        return true; /* of kinds that are not known here */
    }
    COLUMBA_ASSERT(done.size > 0); /* a fold that fails for room would fail for ever */
    return batch_write(core, EFFECT_MERGE, key_slice(&bytes), done);
}

/* Which channels the user follows is known without going through the inbox. */
static bool followed_fold(struct core *core, const struct row_key *user,
                          const struct user_event *events, uint32_t count)
{
    COLUMBA_ASSERT(count > 0 && count <= FOLD_EVENTS_MAX);
    uint8_t membership;
    bool is_of_channel = false;
    for (uint32_t i = 0; i < count; i++) {
        is_of_channel = is_of_channel || events[i].kind == HAPPENED_CHANNEL ||
                        (events[i].flags & EVENT_OF_CHANNEL) != 0;
    }
    uint64_t act = is_of_channel ? membership_version(events, count, &membership) : 0;
    if (act == 0) {
        return true;
    }
    struct row_key key = *user;
    key.table = TABLE_FOLLOWED;
    key.clustering_size = 2 * ID_BYTES;
    memcpy(key.clustering, events[0].conversation.bytes, ID_BYTES);
    memset(key.clustering + ID_BYTES, 0, ID_BYTES);
    struct key_bytes bytes = row_key_encode(&key);
    uint8_t *buffer = effects_allocate(&core->effects, FOLLOWED_FRAGMENT_BYTES);
    if (buffer == NULL) {
        return false;
    }
    struct row_writer row;
    row_writer_init(&row, buffer, FOLLOWED_FRAGMENT_BYTES);
    row_writer_cell(&row, &(struct cell){.column = COLUMN_FOLLOWED_MEMBERSHIP,
                                         .timestamp = act,
                                         .value = slice_of(&membership, 1)});
    return batch_write(core, EFFECT_MERGE, key_slice(&bytes), row_writer_done(&row));
}

/* A conversation's events: a part of struct groups.events, ascending by message. */
struct group {
    struct id conversation;
    uint32_t begin;
    uint32_t count;
};

struct groups {
    struct user_event *events;
    struct group *groups;
    uint32_t count;
    struct slots slots; /* of `groups`, by their conversations */
};

static bool groups_make(struct core *core, struct groups *groups, uint32_t events)
{
    COLUMBA_ASSERT(events > 0);
    uint32_t slots = slots_needed(events);
    *groups = (struct groups){
        .events = effects_allocate(&core->effects, events * sizeof(*groups->events)),
        .groups = effects_allocate(&core->effects, events * sizeof(*groups->groups)),
        .slots = {effects_allocate(&core->effects, slots * sizeof(*groups->slots.all)), slots}};
    if (groups->events == NULL || groups->groups == NULL || groups->slots.all == NULL) {
        return false;
    }
    memset(groups->slots.all, 0, slots * sizeof(*groups->slots.all));
    return true;
}

static bool group_is_of(const void *group, const void *conversation)
{
    return id_equal(&((const struct group *)group)->conversation, conversation);
}

/* The place of the conversation's group; it is made where there is none. */
static uint32_t group_of(struct groups *groups, const struct id *conversation)
{
    uint32_t *slot = slots_find(&groups->slots, groups->groups, sizeof(*groups->groups),
                                group_is_of, conversation, bytes_get_u32_be(conversation->bytes));
    if (*slot == 0) {
        COLUMBA_ASSERT(groups->count < groups->slots.count / 2);
        groups->groups[groups->count] = (struct group){.conversation = *conversation};
        *slot = ++groups->count;
    }
    return *slot - 1;
}

/* Almost always they came in the order of their ids. */
static void group_sort(struct user_event *events, uint32_t count)
{
    for (uint32_t i = 1; i < count; i++) {
        if (event_compare(&events[i - 1], &events[i]) > 0) {
            sort_heap(events, count, sizeof(*events), event_compare);
            return;
        }
    }
}

/* Conversations in the order in which they came first. */
static void groups_fill(struct groups *groups, struct user_event *events, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        events[i].group = group_of(groups, &events[i].conversation);
        groups->groups[events[i].group].count++;
    }
    uint32_t begin = 0;
    for (uint32_t i = 0; i < groups->count; i++) {
        groups->groups[i].begin = begin;
        begin += groups->groups[i].count;
        groups->groups[i].count = 0;
    }
    COLUMBA_ASSERT(begin == count);
    for (uint32_t i = 0; i < count; i++) {
        struct group *group = &groups->groups[events[i].group];
        groups->events[group->begin + group->count++] = events[i];
    }
    for (uint32_t i = 0; i < groups->count; i++) {
        group_sort(&groups->events[groups->groups[i].begin], groups->groups[i].count);
    }
}

static bool group_fold(struct core *core, struct row_key *key, const struct user_event *events,
                       uint32_t count)
{
    for (uint32_t begin = 0; begin < count; begin += FOLD_EVENTS_MAX) {
        uint32_t size = count - begin < FOLD_EVENTS_MAX ? count - begin : FOLD_EVENTS_MAX;
        if (!conversation_fold(core, key, &events[begin], size) ||
            !followed_fold(core, key, &events[begin], size)) {
            return false;
        }
    }
    return true;
}

/* Where the folded conversations stand now, for the first pages. */
static bool newest_fold(struct core *core, const struct row_key *key, const struct groups *groups)
{
    struct newest newest;
    newest.count = 0;
    for (uint32_t i = 0; i < groups->count; i++) {
        const struct group *group = &groups->groups[i];
        const struct id *last = newest_message(&groups->events[group->begin], group->count);
        if (last != NULL && !id_equal(&group->conversation, &key->partition)) {
            struct activity_place place = activity_place_of(last, &group->conversation);
            newest_add(&newest, &place);
        }
    }
    return newest_gather(core, &newest, key);
}

static bool events_fold(struct core *core, const struct id *user, struct user_event *events,
                        uint32_t count)
{
    struct row_key key = {.token = token_of_partition(PARTITION_USER, user),
                          .partition = *user,
                          .table = TABLE_INBOX,
                          .clustering_size = ID_BYTES};
    struct groups groups;
    if (!groups_make(core, &groups, count)) {
        return false;
    }
    groups_fill(&groups, events, count);
    for (uint32_t i = 0; i < groups.count; i++) {
        const struct group *group = &groups.groups[i];
        /* A channel's own log becomes one row, which its followers' inboxes are made of. */
        bool is_channel = id_equal(&group->conversation, user);
        key.table = is_channel ? TABLE_RECENT : TABLE_INBOX;
        key.clustering_size = is_channel ? 0 : ID_BYTES;
        if (!group_fold(core, &key, &groups.events[group->begin], group->count)) {
            return false;
        }
    }
    return newest_fold(core, &key, &groups);
}

/* False: no memory. What was written by then may be written again. */
static bool user_fold(struct core *core, struct log_user *user)
{
    COLUMBA_ASSERT(user->count > 0);
    const struct log_tail *tail = &core->user_log.tail;
    history_cache_prefetch_bucket(&core->history_cache, &user->id, TABLE_INBOX);
    history_cache_prefetch_bucket(&core->history_cache, &user->id, TABLE_NEWEST);
    struct user_event *events = effects_allocate(&core->effects, user->count * sizeof(*events));
    if (events == NULL) {
        return false;
    }
    uint32_t count = 0;
    struct log_walk walk = log_walk_of(user);
    for (const struct log_event *event; (event = log_walk_next(tail, &walk)) != NULL;) {
        events[count++] = (struct user_event){.conversation = event->conversation,
                                              .message = event->message,
                                              .kind = event->kind,
                                              .flags = event->flags,
                                              .lifetime_s = event->lifetime_s};
    }
    if (!events_fold(core, &user->id, events, count) || !user_log_folded(core, user)) {
        return false;
    }
    core->counters.folds++;
    return true;
}

enum fold_outcome fold_user(struct core *core, const struct id *id)
{
    COLUMBA_ASSERT(user_log_is_whole(&core->user_log));
    struct log_user *user = log_tail_find(&core->user_log.tail, id);
    if (user == NULL && user_log_fold_batch(&core->user_log, id) <= core->batch.durable) {
        return FOLD_DURABLE;
    }
    if (core->mode == NODE_FAILED || !batch_has_room(&core->batch) ||
        (user != NULL && !user_fold(core, user))) {
        return FOLD_FAILED;
    }
    /* Batches are committed in order, so what was folded before is durable with the open one. */
    return FOLD_GATHERED;
}

bool fold_make_room(struct core *core, uint32_t events)
{
    struct log_tail *tail = &core->user_log.tail;
    if (tail->events_max < core->config.log_events_grown_max && log_tail_is_sparse(tail)) {
        log_tail_grow(tail, core->memory);
    }
    uint32_t *lead = &core->user_log.fold_lead;
    *lead -= MIN(*lead, FOLDED_PER_EVENT * events);
    /* One fold frees one event at least; the second one makes up for what others left. */
    for (uint32_t left = 2 * events; left > 0 && log_tail_is_crowded(tail, events); left--) {
        const bool is_paced = *lead >= FOLD_BURST_EVENTS && !log_tail_is_nearly_full(tail, events);
        const uint32_t unfolded = tail->unfolded;
        struct log_user *user = is_paced ? NULL : log_tail_oldest(tail);
        if (user == NULL || !user_fold(core, user)) {
            break;
        }
        *lead += unfolded - tail->unfolded;
    }
    return log_tail_has_room(tail, events);
}

void fold_oldest(struct core *core, uint32_t users)
{
    struct log_user *user;
    while (users-- > 0 && core->mode == NODE_SERVING && batch_has_room(&core->batch) &&
           user_log_is_whole(&core->user_log) &&
           (user = log_tail_oldest(&core->user_log.tail)) != NULL && user_fold(core, user)) {
    }
}

bool fold_before(struct core *core, uint32_t position, uint32_t users, bool *out_is_all)
{
    struct log_tail *tail = &core->user_log.tail;
    struct log_user *user;
    COLUMBA_ASSERT(user_log_is_whole(&core->user_log));
    /* Positions wrap around. */
    while ((user = log_tail_oldest(tail)) != NULL && (int32_t)(tail->oldest - position) < 0) {
        if (users-- == 0) {
            *out_is_all = false;
            return true;
        }
        if (!user_fold(core, user)) {
            return false;
        }
    }
    *out_is_all = true;
    return true;
}

/* Users who get equally many messages must not all be folded in the same seconds. */
static uint32_t tail_max(const struct id *user)
{
    return USER_LOG_TAIL_MAX - user->bytes[0] % (USER_LOG_TAIL_MAX / 2);
}

void fold_long_tail(struct core *core, struct log_user *user)
{
    COLUMBA_ASSERT(user->count > 0); /* an event of its was appended just now */
    if (user->count >= tail_max(&user->id)) {
        user_fold(core, user); /* without memory, a little later */
    }
}
