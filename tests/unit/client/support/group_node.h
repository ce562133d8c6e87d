/*
 * The node of library_world.h with what encrypted conversations ask of it beside messages: values
 * that change by compare-and-set, rows of the library's own, and everything that happens, told to
 * every device from where it was. alice and bob are in its conversations.
 */
#ifndef COLUMBA_TESTS_GROUP_NODE_H
#define COLUMBA_TESTS_GROUP_NODE_H

#include "library_world.h"

#include "proto/wide.h"

#define GROUP_VALUES_MAX 1024u
#define GROUP_EVENTS_MAX 1024u
#define GROUP_PAGE_EVENTS 3u

struct group_value {
    struct id place; /* a register, or a partition */
    uint8_t key[WIDE_KEY_MAX_BYTES];
    size_t key_bytes;
    uint64_t revision;
    uint8_t *bytes; /* the value, or the row's columns */
    size_t size;
};

struct group_event {
    uint32_t kind;
    struct id conversation;
    struct id message; /* or the change's */
    struct id subject; /* the message */
    struct id by;
    struct id erased; /* the user whom an act erases; zero: none */
    uint8_t record[128];
    size_t record_bytes;
};

static struct group_value group_values[GROUP_VALUES_MAX];
static size_t group_value_count;
static struct group_event group_events[GROUP_EVENTS_MAX];
static size_t group_event_count;
/* Where devices are that have confirmed something. */
static struct {
    struct id user; /* one device each */
    uint64_t sequence;
} group_devices[8];

static inline struct group_value *group_value(const struct id *place, struct slice key)
{
    for (size_t i = 0; i < group_value_count; i++) {
        struct group_value *value = &group_values[i];
        if (id_equal(&value->place, place) &&
            slice_equal(slice_of(value->key, value->key_bytes), key)) {
            return value;
        }
    }
    if (group_value_count == GROUP_VALUES_MAX || key.size > WIDE_KEY_MAX_BYTES) {
        abort();
    }
    struct group_value *value = &group_values[group_value_count++];
    *value = (struct group_value){.place = *place, .key_bytes = key.size};
    memcpy(value->key, key.data, key.size);
    return value;
}

static inline void group_set(struct group_value *value, struct slice bytes)
{
    free(value->bytes);
    value->bytes = malloc(bytes.size + 1);
    if (bytes.size > 0) {
        memcpy(value->bytes, bytes.data, bytes.size);
    }
    value->size = bytes.size;
    value->revision++;
}

static inline struct message group_register(const struct id *id,
                                            const struct message_register_change *change)
{
    struct group_value *value = group_value(id, slice_of("", 0));
    bool was_changed = change != NULL && change->revision == value->revision;
    if (was_changed) {
        group_set(value, change->value);
    }
    return (struct message){.type = MESSAGE_REGISTER_STATE,
                            .register_state = {.revision = value->revision,
                                               .value = slice_of(value->bytes, value->size),
                                               .is_set = value->revision > 0,
                                               .was_changed = was_changed}};
}

/* Every row is written whole. */
static inline struct message group_rows(const struct message_wide_read *read)
{
    static struct message_wide_row rows[PAGE_MAX_ROWS];
    uint32_t count = 0, limit = read->limit == 0 ? PAGE_MAX_ROWS : read->limit;
    for (size_t i = 0; i < group_value_count && count < PAGE_MAX_ROWS; i++) {
        struct group_value *value = &group_values[i];
        struct slice key = slice_of(value->key, value->key_bytes);
        if (value->revision == 0 || value->size == 0 ||
            !id_equal(&value->place, &read->partition) || slice_compare(key, read->from) < 0 ||
            (read->to.size > 0 && slice_compare(key, read->to) >= 0)) {
            continue;
        }
        uint32_t at = count++;
        for (; at > 0 && slice_compare(rows[at - 1].key, key) > 0; at--) {
            rows[at] = rows[at - 1];
        }
        rows[at] = (struct message_wide_row){key, slice_of(value->bytes, value->size)};
    }
    if (read->backwards) {
        for (uint32_t i = 0; i < count / 2; i++) {
            struct message_wide_row kept = rows[i];
            rows[i] = rows[count - 1 - i];
            rows[count - 1 - i] = kept;
        }
    }
    return (struct message){
        .type = MESSAGE_WIDE_PAGE,
        .wide_page = {.rows = rows,
                      .row_count = count < limit ? count : limit,
                      .more = count > limit,
                      .next = count > limit ? rows[limit - 1].key : slice_of(NULL, 0)}};
}

/* One row at a time, so that there are pages. */
static inline struct message group_clear(const struct message_wide_clear *clear)
{
    struct message answer = group_rows(&(struct message_wide_read){
        .partition = clear->partition, .from = clear->from, .to = clear->to, .limit = 1});
    if (answer.wide_page.row_count > 0) {
        group_set(group_value(&clear->partition, answer.wide_page.rows[0].key), slice_of(NULL, 0));
    }
    answer.wide_page.row_count = 0;
    return answer;
}

static inline struct group_event *group_tell(uint32_t kind, const struct id *conversation,
                                             const struct id *message, const struct id *subject)
{
    if (group_event_count == GROUP_EVENTS_MAX) {
        abort();
    }
    struct group_event *event = &group_events[group_event_count++];
    *event = (struct group_event){
        .kind = kind, .conversation = *conversation, .message = *message, .subject = *subject};
    return event;
}

static inline struct message group_sent(struct fake_node *whose, const struct message_send *send)
{
    struct content content;
    for (size_t i = 0; i < whose->row_count; i++) {
        const struct fake_row *row = &whose->rows[i];
        if (id_equal(&row->message, &send->message)) {
            bool is_same = slice_equal(slice_of(row->content, row->size), send->content);
            return (struct message){.type = MESSAGE_STATUS,
                                    .status = {.error = is_same ? COLUMBA_OK : ERR_ID_CONFLICT}};
        }
    }
    fake_store(whose, &send->conversation, &send->message, send->content);
    struct group_event *event =
        group_tell(HAPPENED_MESSAGE, &send->conversation, &send->message, &send->message);
    if (content_decode(send->content, &content) == COLUMBA_OK) {
        event->by = id_of_name(ID_USER, content.sender);
    }
    return (struct message){.type = MESSAGE_STATUS};
}

/* One reaction for a message is enough. */
static inline struct message group_changed(struct fake_node *whose,
                                           const struct message_change *change)
{
    const struct change_record record = {
        .kind = (uint8_t)change->kind, .message = change->message, .actor = change->actor};
    bool is_deletion = change->kind == CHANGE_DELETION, is_deleted = false;
    for (size_t i = 0; i < whose->row_count; i++) {
        if (id_equal(&whose->rows[i].message, &change->message)) {
            whose->rows[i].marks_size = 0;
            is_deleted = whose->rows[i].deleted_sender[0] != '\0';
        }
    }
    bool is_done = is_deletion && is_deleted; /* whoever has deleted it has told everybody */
    enum columba_error error = is_done ? COLUMBA_OK : fake_change(whose, change);
    if (error == COLUMBA_OK && !is_done) {
        struct group_event *event =
            group_tell(is_deletion ? HAPPENED_DELETION : HAPPENED_CHANGE, &change->conversation,
                       is_deletion ? &change->message : &change->change, &change->message);
        event->by = id_of_name(ID_USER, change->actor);
        event->record_bytes = is_deletion ? 0 : change_record_size(&record);
        if (!is_deletion) {
            change_record_encode(&record, event->record);
        }
    }
    return (struct message){.type = MESSAGE_STATUS, .status = {.error = error}};
}

static inline uint64_t *group_place(const struct id *user)
{
    size_t i = 0;
    while (!id_is_zero(&group_devices[i].user) && !id_equal(&group_devices[i].user, user)) {
        i++;
    }
    group_devices[i].user = *user;
    return &group_devices[i].sequence;
}

static inline struct message group_sync(struct fake_node *whose, const struct message_sync *sync)
{
    static struct message_position here;
    static struct message_sync_event events[GROUP_PAGE_EVENTS];
    static struct message_history_row rows[GROUP_PAGE_EVENTS];
    uint64_t *place = group_place(&sync->user);
    if (sync->position_count > 0) {
        *place = sync->positions[0].sequence;
    }
    uint32_t count = 0;
    if (*place == group_event_count && sync->position_count > 0) {
        usleep(2000); /* a device asks again and again */
    }
    for (; count < GROUP_PAGE_EVENTS && *place + count < group_event_count; count++) {
        const struct group_event *event = &group_events[*place + count];
        rows[count] = fake_history_row(fake_row_of(whose, &event->subject));
        events[count] =
            (struct message_sync_event){.kind = event->kind,
                                        .is_own = id_equal(&event->by, &sync->user),
                                        .conversation = event->conversation,
                                        .message = event->message,
                                        .record = slice_of(event->record, event->record_bytes),
                                        .row = count + 1};
    }
    here = (struct message_position){.host = {{1}}, .incarnation = 1, .sequence = *place + count};
    return (struct message){.type = MESSAGE_SYNC_EVENTS,
                            .sync_events = {.positions = &here,
                                            .position_count = 1,
                                            .events = events,
                                            .event_count = count,
                                            .rows = rows,
                                            .row_count = count,
                                            .is_complete = here.sequence == group_event_count}};
}

static inline bool group_answer(struct fake_node *whose, const struct message *request,
                                struct message *answer)
{
    switch (request->type) {
    case MESSAGE_REGISTER_READ:
        *answer = group_register(&request->register_read.id, NULL);
        return true;
    case MESSAGE_REGISTER_CHANGE:
        *answer = group_register(&request->register_change.id, &request->register_change);
        return true;
    case MESSAGE_WIDE_WRITE:
        group_set(group_value(&request->wide_write.partition, request->wide_write.key),
                  request->wide_write.columns);
        *answer = (struct message){.type = MESSAGE_STATUS};
        return true;
    case MESSAGE_WIDE_READ:
        *answer = group_rows(&request->wide_read);
        return true;
    case MESSAGE_DEVICES_READ:
        *answer = (struct message){.type = MESSAGE_DEVICES};
        return true;
    case MESSAGE_WIDE_CLEAR:
        *answer = group_clear(&request->wide_clear);
        return true;
    case MESSAGE_SEND:
        *answer = group_sent(whose, &request->send);
        return true;
    case MESSAGE_CHANGE:
        *answer = group_changed(whose, &request->change);
        return true;
    case MESSAGE_SYNC:
        *answer = group_sync(whose, &request->sync);
        return true;
    default:
        return false;
    }
}

/* On a busy machine, under valgrind: what is tested is not how long it takes. */
static inline struct columba_client *patient_client(const uint8_t *application_key)
{
    char contact[32];
    struct columba_error_info error;
    struct columba_options *options = columba_options_create();
    assert_non_null(options);
    snprintf(contact, sizeof(contact), "127.0.0.1:%u", node->port);
    columba_options_set_contacts(options, contact);
    columba_options_set_timeout_ms(options, 120000);
    if (application_key != NULL) {
        columba_options_set_key(options, application_key);
    }
    struct columba_client *made = columba_client_create(options, &error);
    columba_options_destroy(options);
    assert_non_null(made);
    return made;
}

/* Its clients are the test's. */
static inline void group_node_begin(void)
{
    node = fake_prepare(FAKE_WELL);
    node->script = group_answer;
    snprintf(node->inbox_names[0], sizeof(node->inbox_names[0]), "garden");
    node->inbox[0].conversation = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    node->inbox_count = 1;
    group_event_count = 0;
    memset(group_devices, 0, sizeof(group_devices));
    fake_begin(node);
}

static inline void group_node_end(void)
{
    fake_stop(node);
    for (size_t i = 0; i < group_value_count; i++) {
        free(group_values[i].bytes);
    }
    group_value_count = 0;
}

#endif
