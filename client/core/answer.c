#include "client/core/answer.h"

#include "base/details.h"
#include "base/limits.h"
#include "base/name.h"
#include "proto/act.h"
#include "base/utf8.h"
#include "proto/record.h"
#include "proto/request.h"
#include "proto/tables/table_name.h"
#include "proto/wide.h"

static const char *const too_many = "more rows than were requested";
static const char *const no_way = "a page that announces more rows but has no usable cursor";
static const char *const out_of_order = "rows that are out of order or were not requested";
static const char *const not_asked_for = "a change that was not requested";
static const char *const wrong_name = "a name that does not match its id";

static enum message_type answer_type(enum message_type question)
{
    const struct request_kind *kind = request_kind_of(question);
    if (kind != NULL) {
        return kind->answer;
    }
    return question == MESSAGE_ADMIN  ? MESSAGE_ADMIN_REPLY
           : question == MESSAGE_PING ? MESSAGE_PING
                                      : MESSAGE_STATUS;
}

static uint32_t limit_or(uint32_t limit, uint32_t otherwise)
{
    uint32_t rows = limit == 0 ? otherwise : limit;
    return rows < PAGE_MAX_ROWS ? rows : PAGE_MAX_ROWS;
}

static const char *page_problem(uint32_t row_count, uint32_t limit, bool more)
{
    if (row_count > limit) {
        return too_many;
    }
    return more && row_count == 0 ? no_way : NULL;
}

/* An id of rows that may be without a name: the conversation's row has not come yet, say. */
static bool name_fits(enum id_kind kind, struct slice name, const struct id *id)
{
    if (name.size == 0) {
        return true;
    }
    struct id named = id_of_name(kind, name);
    return name_problem(name) == NULL && id_equal(&named, id);
}

static const char *conversation_problem(const struct message_conversation_get *question,
                                        const struct message_conversation *answer)
{
    if (!id_equal(&answer->conversation, &question->conversation)) {
        return "another conversation";
    }
    if (answer->role > MEMBER_OWNER ||
        (answer->added_by.size > 0 && name_problem(answer->added_by) != NULL)) {
        return "an invalid role or user name";
    }
    if (details_problem(answer->avatar, answer->fields) != NULL) {
        return "an invalid avatar or invalid fields";
    }
    return name_fits(ID_CONVERSATION, answer->name, &answer->conversation) ? NULL : wrong_name;
}

static const char *members_problem(const struct message_members_read *question,
                                   const struct message_members *answer)
{
    const struct id *before = &question->after;
    for (uint32_t i = 0; i < answer->row_count; i++) {
        const struct message_member_row *row = &answer->rows[i];
        if (id_compare(&row->user, before) <= 0) {
            return out_of_order;
        }
        if (!name_fits(ID_USER, row->name, &row->user)) {
            return wrong_name;
        }
        before = &row->user;
    }
    return page_problem(answer->row_count, limit_or(question->limit, PAGE_MAX_ROWS), answer->more);
}

static bool is_in_bounds(const struct message_history_read *question, const struct id *message)
{
    return (id_is_zero(&question->after) || id_compare(message, &question->after) > 0) &&
           (id_is_zero(&question->before) || id_compare(message, &question->before) < 0);
}

/* Where the page ended: within the bounds, so that every page is a step, and not before its last
 * row. */
static const char *history_next_problem(const struct message_history_read *question,
                                        const struct message_history *answer)
{
    if (id_is_zero(&answer->next) || !is_in_bounds(question, &answer->next)) {
        return no_way;
    }
    if (answer->row_count == 0) {
        return NULL;
    }
    int order = id_compare(&answer->next, &answer->rows[answer->row_count - 1].message);
    return (question->oldest_first ? order < 0 : order > 0) ? no_way : NULL;
}

static const char *history_problem(const struct message_history_read *question,
                                   const struct message_history *answer)
{
    for (uint32_t i = 0; i < answer->row_count; i++) {
        const struct id *message = &answer->rows[i].message;
        if (!is_in_bounds(question, message)) {
            return out_of_order;
        }
        int order = i == 0 ? 0 : id_compare(&answer->rows[i - 1].message, message);
        if (i > 0 && (question->oldest_first ? order >= 0 : order <= 0)) {
            return out_of_order;
        }
    }
    if (answer->row_count > limit_or(question->limit, ANSWER_HISTORY_ROWS_DEFAULT)) {
        return too_many;
    }
    return answer->more ? history_next_problem(question, answer) : NULL;
}

/* Newest first; of one newest message, the highest conversation first. */
static bool inbox_row_follows(const struct id *last, const struct id *conversation,
                              const struct message_inbox_row *row)
{
    int order = id_compare(&row->last, last);
    return order < 0 || (order == 0 && id_compare(&row->conversation, conversation) < 0);
}

/* As many as rows, each the message that its row names, or none. */
static const char *previews_problem(const struct message_inbox_read *question,
                                    const struct message_inbox *answer)
{
    if (answer->preview_count != (question->with_previews ? answer->row_count : 0)) {
        return "newest messages that were not requested, or not all of them";
    }
    for (uint32_t i = 0; i < answer->preview_count; i++) {
        const struct id *message = &answer->previews[i].message;
        if (!id_is_zero(message) && !id_equal(message, &answer->rows[i].last)) {
            return "a message other than the newest one";
        }
    }
    return NULL;
}

static const char *inbox_problem(const struct message_inbox_read *question,
                                 const struct message_inbox *answer)
{
    const struct id *last = &question->after_last;
    const struct id *conversation = &question->after;
    for (uint32_t i = 0; i < answer->row_count; i++) {
        const struct message_inbox_row *row = &answer->rows[i];
        bool has_before = i > 0 || !id_is_zero(&question->after);
        if (has_before && !inbox_row_follows(last, conversation, row)) {
            return out_of_order;
        }
        last = &row->last;
        conversation = &row->conversation;
    }
    const char *problem = previews_problem(question, answer);
    if (problem != NULL) {
        return problem;
    }
    return page_problem(answer->row_count, limit_or(question->limit, PAGE_MAX_ROWS), answer->more);
}

static const char *sync_problem(const struct message_sync *question,
                                const struct message_sync_events *answer)
{
    uint32_t limit = question->limit == 0 ? SYNC_EVENTS_MAX : question->limit;
    if (answer->event_count > limit) {
        return too_many;
    }
    for (uint32_t i = 0; i < answer->event_count; i++) {
        if (answer->events[i].row > answer->row_count) {
            return "an event about a missing message";
        }
    }
    return answer->position_count == 0 && !question->is_last ? "no positions" : NULL;
}

/* A read changes nothing, and a change is a revision. */
static const char *register_problem(const struct message *question,
                                    const struct message_register_state *answer)
{
    if (answer->value.size > REGISTER_VALUE_MAX_BYTES ||
        (!answer->is_set && answer->value.size > 0)) {
        return "an invalid value";
    }
    bool may_change = question->type == MESSAGE_REGISTER_CHANGE &&
                      answer->revision > question->register_change.revision;
    return answer->was_changed && !may_change ? not_asked_for : NULL;
}

static bool columns_are_valid(struct slice columns)
{
    struct reader reader = reader_of(columns);
    struct wide_column column, before;
    bool is_first = true;
    while (wide_column_next(&reader, &column)) {
        if (column.is_removed || (!is_first && wide_column_compare(&before, &column) >= 0)) {
            return false;
        }
        before = column;
        is_first = false;
    }
    return !reader.failed && !is_first;
}

static bool is_in_range(const struct message_wide_read *question, struct slice key)
{
    return key.size > 0 && key.size <= WIDE_KEY_MAX_BYTES &&
           slice_compare(key, question->from) >= 0 &&
           (question->to.size == 0 || slice_compare(key, question->to) < 0);
}

/* The place to go on from lies in the range, and not before the last row. */
static const char *wide_problem(const struct message_wide_read *question,
                                const struct message_wide_page *answer)
{
    struct slice last = {0};
    for (uint32_t i = 0; i < answer->row_count; i++) {
        const struct message_wide_row *row = &answer->rows[i];
        int order = slice_compare(last, row->key);
        if (!is_in_range(question, row->key) ||
            (i > 0 && (question->backwards ? order <= 0 : order >= 0))) {
            return out_of_order;
        }
        if (!columns_are_valid(row->columns)) {
            return "invalid columns";
        }
        last = row->key;
    }
    if (answer->row_count > limit_or(question->limit, PAGE_MAX_ROWS)) {
        return too_many;
    }
    int order = slice_compare(answer->next, last);
    bool leads_on = is_in_range(question, answer->next) &&
                    (last.size == 0 || (question->backwards ? order <= 0 : order >= 0));
    return answer->more && !leads_on ? no_way : NULL;
}

static const char *clear_problem(const struct message_wide_clear *question,
                                 const struct message_wide_page *answer)
{
    const struct message_wide_read range = {.from = question->from, .to = question->to};
    return answer->row_count > 0 ? too_many : wide_problem(&range, answer);
}

/* The row that was asked for, or none. */
static const char *change_problem(const struct message_wide_change *question,
                                  const struct message_wide_page *answer)
{
    const struct message_wide_read one = {.from = question->key, .limit = 1};
    if (answer->more ||
        (answer->row_count > 0 && !slice_equal(answer->rows[0].key, question->key))) {
        return out_of_order;
    }
    return wide_problem(&one, answer);
}

static const char *wide_page_problem(const struct message *question,
                                     const struct message_wide_page *answer)
{
    if (question->type == MESSAGE_WIDE_CHANGE) {
        return change_problem(&question->wide_change, answer);
    }
    if (answer->was_changed) {
        return not_asked_for;
    }
    return question->type == MESSAGE_WIDE_CLEAR ? clear_problem(&question->wide_clear, answer)
                                                : wide_problem(&question->wide_read, answer);
}

static const char *contacts_problem(const struct message_contacts_read *question,
                                    const struct message_contacts *answer)
{
    for (uint32_t i = 0; i < answer->row_count; i++) {
        const struct message_contact_row *row = &answer->rows[i];
        if (row->rule == CONTACT_UNSET || row->rule > CONTACT_BLOCKED ||
            (row->name.size > 0 && name_problem(row->name) != NULL)) {
            return "an invalid contact";
        }
    }
    if (answer->row_count > limit_or(question->limit, PAGE_MAX_ROWS)) {
        return too_many;
    }
    return answer->more && id_compare(&answer->next, &question->after) <= 0 ? no_way : NULL;
}

static const char *profile_problem(const struct message_profile *profile)
{
    return title_problem(profile->display_name) != NULL ||
                   details_problem(profile->avatar, profile->fields) != NULL
               ? "an invalid profile"
               : NULL;
}

static bool names_are_valid(struct slice sized, uint32_t count_max)
{
    struct reader names = reader_of(sized);
    for (uint32_t seen = 0; reader_left(&names) > 0; seen++) {
        if (seen == count_max || name_problem(reader_sized(&names)) != NULL) {
            return false;
        }
    }
    return true;
}

static const char *bans_problem(const struct message_bans_read *read,
                                const struct message_bans *bans)
{
    if (!names_are_valid(bans->names, limit_or(read->limit, PAGE_MAX_ROWS))) {
        return "invalid names, or more than were requested";
    }
    return bans->more && id_compare(&bans->next, &read->after) <= 0 ? no_way : NULL;
}

static bool memberships_are_valid(const struct message_sync_events *page)
{
    for (uint32_t i = 0; i < page->event_count; i++) {
        if (!names_are_valid(page->events[i].user_names, SYNC_NAMES_MAX)) {
            return false;
        }
    }
    return true;
}

static bool record_is_valid(const struct record *record, uint64_t types)
{
    struct reader fields = reader_of(record->fields);
    struct record_field field;
    const struct slice name = record_name(record);
    while (record_field_next(&fields, &field)) {
    }
    return !fields.failed && record_type_find(record->type) != NULL &&
           (record->is_context || types == 0 || (types >> record->type & 1) != 0) &&
           (name.size == 0 || name_problem(name) == NULL);
}

static bool partition_names_are_valid(struct slice names)
{
    struct partition_name name;
    for (struct reader reader = reader_of(names); reader_left(&reader) > 0;) {
        (void)reader_id(&reader);
        if (!partition_name_split(reader_sized(&reader), &name)) {
            return false;
        }
    }
    return true;
}

static const char *partitions_problem(const struct message *question,
                                      const struct message_partitions *answer)
{
    const struct message_table_clear *clear = &question->table_clear;
    const struct message_partitions_read asked =
        question->type == MESSAGE_PARTITIONS_READ
            ? question->partitions_read
            : (struct message_partitions_read){.position = clear->position, .after = clear->after};
    struct reader reader = reader_of(answer->packed);
    struct partition_entry entry;
    uint32_t count = 0;
    while (partition_entry_next(&reader, &entry)) {
        reader.failed = (entry.name.size == 0) != (asked.selection == PARTITIONS_UNNAMED);
        count++;
    }
    if (reader.failed) {
        return "an invalid partition";
    }
    if (count > limit_or(asked.limit, PARTITIONS_MAX)) {
        return too_many;
    }
    const bool advances = !slice_equal(answer->position, asked.position) ||
                          slice_compare(answer->after, asked.after) > 0;
    const bool fits = answer->position.size > 0 &&
                      answer->position.size <= RECORD_SCAN_POSITION_MAX_BYTES &&
                      answer->after.size <= WIDE_KEY_MAX_BYTES;
    return answer->more && !(advances && fits) ? no_way : NULL;
}

static const char *records_problem(const struct message_records_read *question,
                                   const struct message_records *answer)
{
    struct reader reader = reader_of(answer->packed);
    struct record record;
    uint32_t count = 0;
    while (record_next(&reader, &record)) {
        reader.failed = !record_is_valid(&record, question->types);
        count += !record.is_context;
    }
    if (reader.failed || !partition_names_are_valid(answer->names)) {
        return "an invalid record";
    }
    if (count > RECORDS_MAX || count > limit_or(question->limit, RECORDS_MAX)) {
        return too_many;
    }
    const bool advances =
        question->is_stream ||
        (answer->position.size <= RECORD_SCAN_POSITION_MAX_BYTES &&
         (!answer->more || slice_compare(answer->position, question->position) > 0));
    return answer->position.size > 0 && advances ? NULL : no_way;
}

const char *answer_problem(const struct message *question, const struct message *answer)
{
    if (answer->type != answer_type(question->type)) {
        return "a message that does not match the request";
    }
    switch (answer->type) {
    case MESSAGE_CONVERSATION:
        return conversation_problem(&question->conversation_get, &answer->conversation);
    case MESSAGE_MEMBERS:
        return members_problem(&question->members_read, &answer->members);
    case MESSAGE_HISTORY:
        return history_problem(&question->history_read, &answer->history);
    case MESSAGE_INBOX:
        return inbox_problem(&question->inbox_read, &answer->inbox);
    case MESSAGE_CONTACTS:
        return contacts_problem(&question->contacts_read, &answer->contacts);
    case MESSAGE_RECORDS:
        return records_problem(&question->records_read, &answer->records);
    case MESSAGE_PARTITIONS:
        return partitions_problem(question, &answer->partitions);
    case MESSAGE_PROFILE:
        return profile_problem(&answer->profile);
    case MESSAGE_BANS:
        return bans_problem(&question->bans_read, &answer->bans);
    case MESSAGE_SYNC_EVENTS:
        if (!memberships_are_valid(&answer->sync_events)) {
            return "invalid names in a membership event";
        }
        return sync_problem(&question->sync, &answer->sync_events);
    case MESSAGE_REGISTER_STATE:
        return register_problem(question, &answer->register_state);
    case MESSAGE_WIDE_PAGE:
        return wide_page_problem(question, &answer->wide_page);
    case MESSAGE_ADMIN_REPLY:
        return utf8_is_valid(answer->admin_reply.json) ? NULL : "text that is not UTF-8";
    default:
        return NULL;
    }
}
