#include "gateway/webhooks/events.h"

#include "base/assert.h"
#include "base/hlc.h"
#include "gateway/backend/reports.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/record.h"
#include "proto/webhook/payload.h"

enum webhook_type {
#define X(name, text, record) WEBHOOK_##name,
    WEBHOOK_TYPES(X)
#undef X
        WEBHOOK_TYPE_COUNT
};

static const struct {
    const char *name;
    enum columba_record_type record;
} webhook_types[] = {
#define X(name, text, record) {text, COLUMBA_RECORD_##record},
    WEBHOOK_TYPES(X)
#undef X
};

/* A record, and where its events go. */
struct source {
    struct batch *batch;
    const struct event_filter *filter;
    const struct columba_record *record;
    struct slice conversation;
    struct id key; /* of a message or a member */
};

uint32_t events_named(const char *name)
{
    const size_t length = strlen(name);
    uint32_t types = 0;
    for (unsigned i = 0; i < WEBHOOK_TYPE_COUNT; i++) {
        const char *type = webhook_types[i].name;
        if (strncmp(type, name, length) == 0 && (type[length] == '\0' || type[length] == '.')) {
            types |= 1U << i;
        }
    }
    return types;
}

uint64_t events_record_types(uint32_t types)
{
    uint64_t records = 0;
    for (unsigned i = 0; i < WEBHOOK_TYPE_COUNT; i++) {
        records |= (uint64_t)(types >> i & 1U) << webhook_types[i].record;
    }
    return records;
}

/* Retries can store one message under several timestamps, so only what can recur is named by it. */
static struct id event_id(const struct columba_record *record, enum webhook_type type,
                          uint64_t stamp)
{
    const bool recurs = type == WEBHOOK_MESSAGE_EDITED || record->type == COLUMBA_RECORD_MEMBER;
    uint8_t bytes[64 + COLUMBA_ROW_KEY_MAX_BYTES];
    struct writer name = writer_of(bytes, sizeof(bytes));
    writer_sized(&name, slice_of_text(webhook_types[type].name));
    writer_u64(&name, recurs ? stamp : 0);
    writer_bytes(&name, slice_of(record->owner.bytes, ID_BYTES));
    writer_bytes(&name, slice_of(record->key, record->key_bytes));
    COLUMBA_ASSERT(!name.failed);
    return id_of_bytes(writer_done(&name));
}

/* Takes the reference to `data`. */
static void event_add(const struct source *source, enum webhook_type type, uint64_t stamp,
                      json_t *data)
{
    const struct event_filter *filter = source->filter;
    if ((filter->types >> type & 1U) == 0 || stamp < filter->first_stamp ||
        stamp > filter->last_stamp) {
        json_decref(data);
        return;
    }
    const char *conversation = json_string_value(json_object_get(data, "conversation"));
    const struct id hash = id_of_bytes(slice_of_text(conversation == NULL ? "" : conversation));
    const struct batch_event event = {
        .id = event_id(source->record, type, stamp),
        .stamp = stamp,
        .lane = hash.bytes[0] % BATCH_LANES,
        .body = payload_encode(webhook_types[type].name, hlc_unix_ms(stamp), data)};
    batch_add(source->batch, &event);
}

/* A field that is absent has no value and the timestamp 0. */
static struct record_field field_of(const struct source *source, const char *name)
{
    for (size_t i = 0; i < source->record->field_count; i++) {
        const struct columba_field *field = &source->record->fields[i];
        if (strcmp(field->name, name) == 0) {
            return (struct record_field){.stamp = field->stamp,
                                         .value = slice_of(field->value, field->value_bytes)};
        }
    }
    return (struct record_field){.stamp = 0};
}

static void content_add(const struct source *source, enum webhook_type type, uint64_t stamp,
                        struct slice bytes)
{
    struct content content;
    if (bytes.size > 0 && content_decode(bytes, &content) == COLUMBA_OK) {
        event_add(source, type, stamp,
                  payload_message(source->conversation, &source->key, &content));
    }
}

/* Resolving an id conflict resets the timestamp. The id may be far older than the write. */
static uint64_t creation_stamp(const struct source *source, uint64_t stored)
{
    const uint64_t of_id = hlc_of_unix_ms(message_id_unix_ms(&source->key) + 1) - 1;
    if (stored != 0) {
        return stored;
    }
    return of_id > source->filter->first_stamp ? of_id : source->filter->first_stamp;
}

static void message_events_add(const struct source *source)
{
    const struct record_field content = field_of(source, "content");
    const struct record_field edited = field_of(source, "edit");
    const struct record_field deleted = field_of(source, "deleted_sender");
    struct edit edit;
    content_add(source, WEBHOOK_MESSAGE_CREATED, creation_stamp(source, content.stamp),
                content.value);
    if (edited.value.size > 0 && edit_decode(edited.value, &edit) == COLUMBA_OK) {
        content_add(source, WEBHOOK_MESSAGE_EDITED, edited.stamp, edit.content);
    }
    if (deleted.value.size > 0) {
        event_add(source, WEBHOOK_MESSAGE_DELETED, deleted.stamp,
                  json_pack("{s:o, s:o, s:o}", "conversation", payload_text(source->conversation),
                            "id", payload_id(&source->key), "sender", payload_text(deleted.value)));
    }
}

static const char *role_name(struct slice role)
{
    if (role.size != 1 || role.data[0] == MEMBER_PLAIN) {
        return "member";
    }
    return role.data[0] == MEMBER_OWNER ? "owner" : "admin";
}

static void member_event_add(const struct source *source, enum webhook_type type, uint64_t stamp)
{
    const struct slice name =
        field_of(source, type == WEBHOOK_MEMBER_BANNED ? "banned_name" : "name").value;
    event_add(source, type, stamp,
              json_pack("{s:o, s:o, s:o, s:s}", "conversation", payload_text(source->conversation),
                        "user", payload_text(name), "user_id", payload_id(&source->key), "role",
                        role_name(field_of(source, "role").value)));
}

static void member_events_add(const struct source *source)
{
    const uint64_t joined = field_of(source, "joined_at_ms").stamp;
    const uint64_t role = field_of(source, "role").stamp;
    const uint64_t left = field_of(source, "left_at_ms").stamp;
    const struct record_field ban = field_of(source, "banned_name");
    const bool is_banned = ban.value.size > 0;
    if (joined != 0) {
        member_event_add(source, WEBHOOK_MEMBER_ADDED, joined);
    }
    if (role > joined) {
        member_event_add(source, WEBHOOK_MEMBER_ROLE_CHANGED, role);
    }
    /* Joining writes `left_at_ms` too, and so does lifting a ban. */
    if (joined != 0 && left > joined && (is_banned || left != ban.stamp)) {
        member_event_add(source, WEBHOOK_MEMBER_REMOVED, left);
    }
    if (ban.stamp != 0) {
        member_event_add(source, is_banned ? WEBHOOK_MEMBER_BANNED : WEBHOOK_MEMBER_UNBANNED,
                         ban.stamp);
    }
}

static void report_event_add(const struct source *source)
{
    uint64_t stamp = 0;
    json_t *data = report_record_json(source->record, &stamp);
    if (data != NULL) {
        event_add(source, WEBHOOK_REPORT_CREATED, stamp, data);
    }
}

void events_add_record(struct batch *batch, const struct event_filter *filter,
                       const struct columba_record *record)
{
    struct source source = {
        .batch = batch,
        .filter = filter,
        .record = record,
        .conversation = slice_of_text(record->conversation == NULL ? "" : record->conversation)};
    const bool has_id = id_from_slice(slice_of(record->key, record->key_bytes), &source.key);
    if (record->type == COLUMBA_RECORD_MESSAGE && has_id) {
        message_events_add(&source);
    } else if (record->type == COLUMBA_RECORD_MEMBER && has_id) {
        member_events_add(&source);
    } else if (record->type == COLUMBA_RECORD_ROW) {
        report_event_add(&source);
    }
}

void events_add_gap(struct batch *batch, uint64_t from_ms, uint64_t until_ms)
{
    json_t *data =
        json_pack("{s:o, s:o}", "from", payload_time(from_ms), "until", payload_time(until_ms));
    struct batch_event event = {.body = payload_encode("stream.gap", until_ms, data)};
    if (event.body != NULL) {
        event.id = id_of_bytes(slice_of_text(event.body));
    }
    batch_add(batch, &event);
}
