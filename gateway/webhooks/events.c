#include "gateway/webhooks/events.h"

#include <columba_secure.h>
#include <sys/param.h>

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
    struct event_sink *sink;
    const struct columba_record *record;
    struct slice conversation;
    struct id conversation_id;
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

/* Retries can store one message under several timestamps, so only what can recur is named by it. */
static struct id event_id(const struct source *source, enum webhook_type type, uint64_t stamp)
{
    const struct columba_record *record = source->record;
    const bool recurs = type == WEBHOOK_MESSAGE_EDITED ||
                        (record->type == COLUMBA_RECORD_MEMBER && type != WEBHOOK_MEMBER_ERASED);
    uint8_t bytes[64 + COLUMBA_ROW_KEY_MAX_BYTES];
    struct writer name = writer_of(bytes, sizeof(bytes));
    writer_sized(&name, slice_of_text(webhook_types[type].name));
    writer_u64(&name, recurs ? stamp : 0);
    writer_bytes(&name, slice_of(record->owner.bytes, ID_BYTES));
    writer_bytes(&name, slice_of(record->key, record->key_bytes));
    /* A second addition can surface after the removal that outranks it was delivered. The removal
     * must then be a new event too. The name has the timestamp of the first addition. */
    const uint64_t joined = field_of(source, "joined_at_ms").stamp;
    if (type == WEBHOOK_MEMBER_REMOVED && joined != field_of(source, "name").stamp) {
        writer_u64(&name, joined);
    }
    COLUMBA_ASSERT(!name.failed);
    return id_of_bytes(writer_done(&name));
}

/* The record may have changed since its import. That cannot be its first event, which is therefore
 * history even if the clock that stamped it was ahead. */
static bool is_history(const struct source *source, enum webhook_type type, uint64_t stamp)
{
    const uint64_t imported_at_ms = source->record->imported_at_ms;
    const bool is_first = type == WEBHOOK_MESSAGE_CREATED || type == WEBHOOK_MEMBER_ADDED;
    return imported_at_ms != 0 && (is_first || hlc_unix_ms(stamp) < imported_at_ms);
}

/* Takes the reference to `data`. */
static void event_add(const struct source *source, enum webhook_type type, uint64_t stamp,
                      json_t *data)
{
    struct event_sink *sink = source->sink;
    if ((sink->types >> type & 1U) == 0 ||
        (stamp < sink->first_stamp && source->record->imported_at_ms == 0)) {
        json_decref(data);
        return;
    }
    data = payload_set(data, "conversation_id", payload_id(&source->conversation_id));
    data = payload_set(data, "is_history", json_boolean(is_history(source, type, stamp)));
    const struct webhook_event event = {
        .id = event_id(source, type, stamp),
        .conversation = source->conversation_id,
        .stamp = stamp,
        .body = payload_encode(webhook_types[type].name, hlc_unix_ms(stamp), data)};
    sink->add(sink, &event);
}

/* `id_name` is the field for the record's key. */
static void erasure_add(const struct source *source, enum webhook_type type, const char *id_name)
{
    event_add(source, type, source->sink->now_stamp,
              json_pack("{s:o, s:o}", "conversation", payload_text(source->conversation), id_name,
                        payload_id(&source->key)));
}

/* Null unless the URL names an uploaded file. */
static json_t *file_of(struct slice media_url)
{
    char url[CONTENT_MEDIA_URL_MAX_BYTES + 1];
    struct columba_attachment file;
    if (media_url.size == 0) {
        return json_null();
    }
    COLUMBA_ASSERT(media_url.size < sizeof(url)); /* content_decode */
    memcpy(url, media_url.data, media_url.size);
    url[media_url.size] = '\0';
    if (columba_attachment_of(url, &file) != COLUMBA_ERROR_OK) {
        return json_null();
    }
    return json_pack("{s:o, s:o, s:I}", "name", payload_text(slice_of_text(file.name)), "type",
                     payload_text(slice_of_text(file.type)), "bytes",
                     (json_int_t)MIN(file.bytes, (uint64_t)INT64_MAX));
}

/* The message as it was sent has the edit number 0. */
static void content_add(const struct source *source, enum webhook_type type, uint64_t stamp,
                        struct edit version)
{
    const struct columba_message *message = source->record->message;
    struct content content;
    if (version.content.size == 0 || content_decode(version.content, &content) != COLUMBA_OK) {
        return;
    }
    const uint64_t expires_at_ms = message == NULL ? 0 : message->expires_at_ms;
    json_t *data = payload_message(source->conversation, &source->key, &content);
    data = payload_set(data, "edit_number", json_integer((json_int_t)version.number));
    data = payload_set(data, "file", file_of(content.media_url));
    data = payload_set(data, "expires_at",
                       expires_at_ms == 0 ? json_null() : payload_time(expires_at_ms));
    event_add(source, type, stamp, data);
}

/* Resolving an id conflict resets the timestamp. The id may be far older than the write. */
static uint64_t creation_stamp(const struct source *source, uint64_t stored)
{
    const uint64_t of_id = hlc_of_unix_ms(message_id_unix_ms(&source->key) + 1) - 1;
    if (stored != 0) {
        return stored;
    }
    return MAX(of_id, source->sink->first_stamp);
}

static void message_events_add(const struct source *source)
{
    const struct record_field content = field_of(source, "content");
    const struct record_field edited = field_of(source, "edit");
    const struct record_field deleted = field_of(source, "deleted_sender");
    struct edit edit;
    if (slice_equal(deleted.value, slice_of_text(ERASED_SENDER))) {
        erasure_add(source, WEBHOOK_MESSAGE_ERASED, "id");
        return;
    }
    content_add(source, WEBHOOK_MESSAGE_CREATED, creation_stamp(source, content.stamp),
                (struct edit){.content = content.value});
    if (edited.value.size > 0 && edit_decode(edited.value, &edit) == COLUMBA_OK) {
        content_add(source, WEBHOOK_MESSAGE_EDITED, edited.stamp, edit);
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

/* 0: the user is a member, by the rule of member_row_read, or never was one. A ban and its lifting
 * both rewrite `left_at_ms`, but the last visible range still ends where the user left. */
static uint64_t removal_stamp(const struct source *source, uint64_t joined)
{
    const struct record_field left = field_of(source, "left_at_ms");
    const struct slice ranges = field_of(source, "visible_ranges").value;
    const bool has_left = left.value.size == 8 && bytes_get_u64_be(left.value.data) != 0;
    if (joined == 0 || (!has_left && field_of(source, "banned_name").value.size == 0)) {
        return 0;
    }
    const uint64_t until = ranges.size < 8 ? 0 : bytes_get_u64_be(ranges.data + ranges.size - 8);
    return until > joined && until <= left.stamp ? until : MAX(left.stamp, joined);
}

static void member_events_add(const struct source *source)
{
    const uint64_t joined = field_of(source, "joined_at_ms").stamp;
    const uint64_t role = field_of(source, "role").stamp;
    const uint64_t removed = removal_stamp(source, joined);
    const struct record_field ban = field_of(source, "banned_name");
    if (field_of(source, "is_erased").value.size > 0) {
        erasure_add(source, WEBHOOK_MEMBER_ERASED, "user_id");
        return;
    }
    if (joined != 0) {
        member_event_add(source, WEBHOOK_MEMBER_ADDED, joined);
    }
    /* Even an older change of role can surface after the removal was delivered, and must not bring
     * the member back. */
    if (role > joined && removed == 0) {
        member_event_add(source, WEBHOOK_MEMBER_ROLE_CHANGED, role);
    }
    if (removed != 0) {
        member_event_add(source, WEBHOOK_MEMBER_REMOVED, removed);
    }
    if (ban.stamp != 0) {
        const bool is_banned = ban.value.size > 0;
        member_event_add(source, is_banned ? WEBHOOK_MEMBER_BANNED : WEBHOOK_MEMBER_UNBANNED,
                         ban.stamp);
    }
}

static void report_event_add(struct source *source)
{
    uint64_t stamp = 0;
    json_t *data = report_record_json(source->record, &stamp);
    if (data == NULL) {
        return;
    }
    const json_t *name = json_object_get(data, "conversation");
    source->conversation_id =
        id_of_name(ID_CONVERSATION, slice_of(json_string_value(name), json_string_length(name)));
    if (source->sink->wants(source->sink, &source->conversation_id)) {
        event_add(source, WEBHOOK_REPORT_CREATED, stamp, data);
    } else {
        json_decref(data);
    }
}

void events_add_record(struct event_sink *sink, const struct columba_record *record)
{
    struct source source = {
        .sink = sink,
        .record = record,
        .conversation = slice_of_text(record->conversation == NULL ? "" : record->conversation)};
    if (record->type == COLUMBA_RECORD_ROW) {
        report_event_add(&source);
        return;
    }
    memcpy(source.conversation_id.bytes, record->owner.bytes, ID_BYTES);
    if (!id_from_slice(slice_of(record->key, record->key_bytes), &source.key) ||
        !sink->wants(sink, &source.conversation_id)) {
        return;
    }
    if (record->type == COLUMBA_RECORD_MESSAGE) {
        message_events_add(&source);
    } else if (record->type == COLUMBA_RECORD_MEMBER) {
        member_events_add(&source);
    }
}

void events_add_gap(struct event_sink *sink, const struct id *conversation, uint64_t from_ms,
                    uint64_t until_ms)
{
    json_t *data =
        json_pack("{s:o, s:o}", "from", payload_time(from_ms), "until", payload_time(until_ms));
    if (!id_is_zero(conversation)) {
        data = payload_set(data, "conversation_id", payload_id(conversation));
    }
    struct webhook_event event = {.conversation = *conversation,
                                  .body = payload_encode("stream.gap", until_ms, data)};
    if (event.body != NULL) {
        event.id = id_of_bytes(slice_of_text(event.body));
    }
    sink->add(sink, &event);
}
