#include "tools/import/chat_log.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include <columba_secure.h>

#include "base/assert.h"
#include "tools/dates/timestamp.h"
#include "tools/import/chat_draft.h"
#include "tools/common/envelope.h"
#include "tools/import/whatsapp_marker.h"

/* One line fewer than this can be brought between two that are stored. */
#define PLACE_STEP_MAX 256u
/* Rows of one timestamp that are searched for a repetition: keeps the work linear. */
#define REPEAT_DISTANCE_MAX 1000u

/* ---- order -------------------------------------------------------------------------------------
 */

/* Puts the drafts in the order of conversations, without changing it within one. */
static bool group(struct chat_reading *reading)
{
    struct chat_log *log = reading->log;
    log->conversation_count = log->names.count;
    log->message_count = reading->draft_count;
    log->conversations = calloc(log->conversation_count + 1, sizeof(*log->conversations));
    log->messages = calloc(log->message_count + 1, sizeof(*log->messages));
    size_t *places = calloc(log->conversation_count + 1, sizeof(*places));
    if (!log->conversations || !log->messages || !places) {
        free(places);
        return false;
    }
    for (size_t i = 0; i < reading->draft_count; i++) {
        log->conversations[reading->drafts[i].conversation].message_count++;
    }
    size_t place = 0;
    for (size_t c = 0; c < log->conversation_count; c++) {
        log->conversations[c].name = log->names.names[c];
        log->conversations[c].messages = &log->messages[place];
        places[c] = place;
        place += log->conversations[c].message_count;
    }
    for (size_t i = 0; i < reading->draft_count; i++) {
        log->messages[places[reading->drafts[i].conversation]++] = reading->drafts[i].message;
    }
    free(places);
    return true;
}

/* How many stand behind a later one, and whether any stands behind an earlier one. */
static size_t count_unordered(struct chat_conversation *conversation, bool *out_rises)
{
    uint64_t newest_ms = 0;
    *out_rises = false;
    for (size_t i = 0; i < conversation->message_count; i++) {
        const struct chat_message *message = &conversation->messages[i];
        *out_rises |= i > 0 && message->ts_ms > conversation->messages[i - 1].ts_ms;
        if (message->ts_ms < newest_ms && conversation->unordered++ == 0) {
            conversation->unordered_line = message->line;
        }
        newest_ms = message->ts_ms > newest_ms ? message->ts_ms : newest_ms;
    }
    return conversation->unordered;
}

static void reverse(struct chat_conversation *conversation)
{
    struct chat_message *messages = conversation->messages;
    for (size_t i = 0, j = conversation->message_count; i + 1 < j; i++) {
        struct chat_message message = messages[i];
        messages[i] = messages[--j];
        messages[j] = message;
    }
}

static int time_order(const void *left, const void *right)
{
    const struct chat_message *a = left;
    const struct chat_message *b = right;
    if (a->ts_ms != b->ts_ms) {
        return a->ts_ms < b->ts_ms ? -1 : 1;
    }
    return a->place < b->place ? -1 : a->place > b->place;
}

static void sort_by_time(struct chat_conversation *conversation)
{
    for (size_t i = 0; i < conversation->message_count; i++) {
        conversation->messages[i].place = (uint32_t)i;
    }
    qsort(conversation->messages, conversation->message_count, sizeof(struct chat_message),
          time_order);
}

static void sort(struct chat_conversation *conversation)
{
    bool rises = false;
    if (count_unordered(conversation, &rises) == 0) {
        return;
    }
    if (!rises) {
        reverse(conversation);
        return;
    }
    sort_by_time(conversation);
}

/* 0: the id does not show an order. */
static uint64_t row_rank(const struct chat_message *row)
{
    struct timestamp time;
    const char *id = row->source_id ? row->source_id : "";
    if (timestamp_of_uuid(slice_of_text(id), &time)) {
        return (uint64_t)time.ms;
    }
    return id[strspn(id, "0123456789")] == '\0' ? strtoull(id, NULL, 10) : 0;
}

static int row_order(const void *left, const void *right)
{
    const struct chat_message *a = left;
    const struct chat_message *b = right;
    if (a->ts_ms != b->ts_ms || row_rank(a) == row_rank(b)) {
        return time_order(a, b);
    }
    return row_rank(a) < row_rank(b) ? -1 : 1;
}

static void rows_order_by_id(struct chat_conversation *conversation)
{
    for (size_t row = 0; row < conversation->message_count; row++) {
        conversation->messages[row].place = (uint32_t)row;
    }
    qsort(conversation->messages, conversation->message_count, sizeof(struct chat_message),
          row_order);
}

/* The earlier row keeps the lower status: a group's table can have a row for each recipient. */
static bool is_repeated(struct chat_message *messages, size_t count, const struct chat_message *row)
{
    for (size_t back = 1; row->source_id && back <= count && back <= REPEAT_DISTANCE_MAX &&
                          messages[count - back].ts_ms == row->ts_ms;
         back++) {
        struct chat_message *earlier = &messages[count - back];
        if (earlier->sender == row->sender && earlier->source_id &&
            strcmp(earlier->source_id, row->source_id) == 0 &&
            slice_equal(slice_of(earlier->text, earlier->text_bytes),
                        slice_of(row->text, row->text_bytes))) {
            if (earlier->status == 0 || (row->status != 0 && row->status < earlier->status)) {
                earlier->status = row->status;
            }
            return true;
        }
    }
    return false;
}

static bool is_same_line(const struct chat_message *a, const struct chat_message *b)
{
    if (a->sender != b->sender || a->hash != b->hash || a->has_own_id || b->has_own_id) {
        return false;
    }
    if (a->source_id && b->source_id && (a->may_be_uploaded || b->may_be_uploaded)) {
        return strcmp(a->source_id, b->source_id) == 0;
    }
    return chat_message_has_text(a, XXH3_64bits(b->text, b->text_bytes)) &&
           strcmp(a->source_id ? a->source_id : "", b->source_id ? b->source_id : "") == 0 &&
           (a->may_be_medium ||
            strcmp(a->media_url ? a->media_url : "", b->media_url ? b->media_url : "") == 0);
}

uint32_t chat_message_logs(const struct chat_message *message)
{
    return message->merged_logs | 1u << message->log_number % 32;
}

/* WhatsApp's exports differ in mentions and captions. */
static bool is_twin(const struct chat_message *a, const struct chat_message *b, uint32_t drift_ms)
{
    return is_same_line(a, b) || (drift_ms > 0 && a->sender == b->sender &&
                                  a->type == COLUMBA_TYPE_TEXT && b->type == COLUMBA_TYPE_TEXT &&
                                  whatsapp_essence_hash(a->text) == whatsapp_essence_hash(b->text));
}

/* Two overlapping exports may lie in one folder. A line stands for one of each other file: for the
 * earliest that its file has not had, so that a burst of equal ones pairs off. */
static bool overlap_merge(struct chat_message *messages, size_t count,
                          const struct chat_message *line, uint32_t drift_ms)
{
    const uint32_t log = 1u << line->log_number % 32;
    struct chat_message *twin = NULL;
    for (size_t back = 1; back <= count && back <= REPEAT_DISTANCE_MAX &&
                          messages[count - back].ts_ms + drift_ms >= line->ts_ms;
         back++) {
        struct chat_message *earlier = &messages[count - back];
        /* The lines of one time come file by file, so these need no bit, which files share. */
        const bool has_had = earlier->log_number == line->log_number ||
                             (earlier->ts_ms != line->ts_ms && (earlier->merged_logs & log) != 0);
        if (!has_had && is_twin(earlier, line, drift_ms)) {
            twin = earlier;
        }
    }
    if (twin == NULL) {
        return false;
    }
    const struct chat_message before = *twin;
    if (line->file != 0 || twin->file == 0) {
        *twin = *line;
    }
    twin->ts_ms = before.ts_ms;
    twin->log_number = line->log_number;
    twin->merged_logs = chat_message_logs(&before);
    return true;
}

/* With the first version of it that follows what its own file has matched. The edited one stays. */
static bool edit_merge(struct chat_message *messages, size_t count, const struct chat_message *line)
{
    struct chat_message *version = NULL;
    for (size_t back = 1; back <= count && back <= REPEAT_DISTANCE_MAX; back++) {
        struct chat_message *earlier = &messages[count - back];
        if (earlier->ts_ms != line->ts_ms || earlier->log_number == line->log_number) {
            break;
        }
        if (earlier->sender == line->sender && earlier->type == line->type && earlier->file == 0 &&
            whatsapp_may_be_notice(line->text) == whatsapp_may_be_notice(earlier->text) &&
            (whatsapp_may_be_edited(line->text) || whatsapp_may_be_edited(earlier->text))) {
            version = earlier;
        }
    }
    if (version == NULL) {
        return false;
    }
    const uint32_t logs = chat_message_logs(version);
    if (whatsapp_may_be_edited(line->text)) {
        *version = *line;
    }
    version->log_number = line->log_number;
    version->merged_logs = logs;
    return true;
}

/* A flag for each file that the conversation has lines of. NULL: no memory. */
static bool *file_flags_create(const struct chat_conversation *conversation)
{
    size_t last = 0;
    for (size_t i = 0; i < conversation->message_count; i++) {
        if (conversation->messages[i].log_number > last) {
            last = conversation->messages[i].log_number;
        }
    }
    return calloc(last + 1, sizeof(bool));
}

/* An export tool that retries a token range writes its rows twice. */
static void drop_repeated_rows(struct chat_reading *reading, struct chat_conversation *conversation)
{
    struct chat_message *messages = conversation->messages;
    size_t count = 0;
    const uint32_t drift_ms = reading->log->drift_ms;
    /* Whether another file has a file's previous line too. NULL keeps every version of an edit. */
    bool *overlaps = reading->log->pairs_edits ? file_flags_create(conversation) : NULL;
    for (size_t i = 0; i < conversation->message_count; i++) {
        const uint32_t file = messages[i].log_number;
        const size_t count_before = count;
        if (reading->log->is_table && is_repeated(messages, count, &messages[i])) {
            chat_reading_leave_out(reading, messages[i].line, "a repeated row");
        } else if (!reading->log->is_table &&
                   overlap_merge(messages, count, &messages[i], drift_ms)) {
            chat_reading_leave_out(reading, messages[i].line,
                                   "a message that another file has too");
        } else if (overlaps != NULL && overlaps[file] &&
                   edit_merge(messages, count, &messages[i])) {
            chat_reading_leave_out(reading, messages[i].line,
                                   "another version of an edited message (--add-edits keeps both)");
        } else {
            messages[count++] = messages[i];
        }
        if (overlaps != NULL) {
            overlaps[file] = count == count_before;
        }
    }
    free(overlaps);
    reading->log->message_count -= conversation->message_count - count;
    conversation->message_count = count;
}

/* ---- ids ---------------------------------------------------------------------------------------
 */

/* A file takes a sixteenth of the places behind the middle, if it can: others may go on there. */
uint32_t chat_place_step(size_t count)
{
    size_t step = CHAT_PLACE_FIRST / 16 / count;
    return step > PLACE_STEP_MAX ? PLACE_STEP_MAX : step < 1 ? 1 : (uint32_t)step;
}

/* The 12 bits after the version, then the 30 after the variant. */
uint64_t chat_id_bits(const struct columba_id *id)
{
    const uint8_t *bytes = id->bytes;
    return (uint64_t)(bytes[6] & 0x0fu) << 38 | (uint64_t)bytes[7] << 30 |
           (uint64_t)(bytes[8] & 0x3fu) << 24 | (uint64_t)bytes[9] << 16 |
           (uint64_t)bytes[10] << 8 | bytes[11];
}

uint32_t chat_id_hash(const struct columba_id *id)
{
    return (uint32_t)chat_id_bits(id) & ((1u << CHAT_HASH_BITS) - 1);
}

uint32_t chat_hash(struct slice what, const char *sender)
{
    return (uint32_t)(XXH3_64bits_withSeed(what.size > 0 ? what.data : (const uint8_t *)"",
                                           what.size, XXH3_64bits(sender, strlen(sender))) >>
                      (64u - CHAT_HASH_BITS));
}

bool chat_message_has_text(const struct chat_message *message, uint64_t text_hash)
{
    return text_hash == XXH3_64bits(message->text, message->text_bytes) ||
           text_hash == message->twin_text_hash || text_hash == message->variant_hash;
}

void chat_message_make_id(struct chat_message *message)
{
    COLUMBA_ASSERT(message->place < CHAT_PLACES_MAX);
    if (!message->has_own_id) {
        message->id = columba_message_id_make(
            message->ts_ms, (uint64_t)message->place << CHAT_HASH_BITS | message->hash,
            message->sender);
    }
}

static size_t count_of_time(const struct chat_conversation *conversation, size_t first)
{
    size_t end = first;
    while (end < conversation->message_count &&
           conversation->messages[end].ts_ms == conversation->messages[first].ts_ms) {
        end++;
    }
    return end - first;
}

/* Returns the first message for which its time has no place left, or NULL. */
static const struct chat_message *number_messages(struct chat_conversation *conversation)
{
    uint32_t place = CHAT_PLACE_FIRST;
    uint32_t step = 1;
    for (size_t i = 0; i < conversation->message_count; i++) {
        struct chat_message *message = &conversation->messages[i];
        bool is_next = i > 0 && message->ts_ms == message[-1].ts_ms;
        step = is_next ? step : chat_place_step(count_of_time(conversation, i));
        place = is_next ? place + step : CHAT_PLACE_FIRST;
        if (place == CHAT_PLACES_MAX) {
            return message;
        }
        message->place = place;
        chat_message_make_id(message);
    }
    return NULL;
}

bool chat_conversation_renumber(struct chat_conversation *conversation)
{
    sort_by_time(conversation);
    return number_messages(conversation) == NULL;
}

size_t chat_message_at(const struct chat_conversation *conversation, uint64_t time_ms)
{
    size_t low = 0;
    for (size_t high = conversation->message_count; low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (columba_message_id_unix_ms(&conversation->messages[middle].id) < time_ms) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static int id_order(const void *left, const void *right)
{
    const struct chat_message *a = left;
    const struct chat_message *b = right;
    return memcmp(a->id.bytes, b->id.bytes, sizeof(a->id.bytes));
}

void chat_conversation_order(struct chat_conversation *conversation)
{
    qsort(conversation->messages, conversation->message_count, sizeof(struct chat_message),
          id_order);
}

const struct chat_message *chat_message_find(const struct chat_conversation *conversation,
                                             const struct columba_id *id)
{
    const struct chat_message wanted = {.id = *id};
    return bsearch(&wanted, conversation->messages, conversation->message_count, sizeof(wanted),
                   id_order);
}

/* In the order of ids, as they will be read; one id twice is one message too many. */
static void order_ids(struct chat_reading *reading, struct chat_conversation *conversation)
{
    struct chat_message *messages = conversation->messages;
    size_t count = 0;
    chat_conversation_order(conversation);
    for (size_t i = 0; i < conversation->message_count; i++) {
        if (count > 0 && id_order(&messages[count - 1], &messages[i]) == 0) {
            chat_reading_bad(reading, messages[i].line, "duplicate of the id in line %" PRIu64,
                             messages[count - 1].line);
        } else {
            messages[count++] = messages[i];
        }
    }
    reading->log->message_count -= conversation->message_count - count;
    conversation->message_count = count;
}

/* ---- members -----------------------------------------------------------------------------------
 */

struct member_place {
    uint32_t conversation;
    uint32_t member;
    bool is_named; /* as a member, not as a sender */
    bool is_outsider;
    bool has_marker;
    struct columba_id marker;
};

static int place_order(const void *left, const void *right)
{
    const struct member_place *a = left;
    const struct member_place *b = right;
    if (a->conversation != b->conversation) {
        return a->conversation < b->conversation ? -1 : 1;
    }
    if (a->member != b->member) {
        return a->member < b->member ? -1 : 1;
    }
    /* The one that says more first. */
    if (a->is_outsider != b->is_outsider) {
        return b->is_outsider - a->is_outsider;
    }
    return (b->is_named + b->has_marker) - (a->is_named + a->has_marker);
}

/* Senders, then those the file names, of all conversations. `out_places` has room for each. */
static size_t gather_members(const struct chat_reading *reading, struct member_place *out_places)
{
    size_t count = 0;
    for (size_t i = 0; i < reading->draft_count; i++) {
        out_places[count++] =
            (struct member_place){.conversation = reading->drafts[i].conversation,
                                  .member = reading->drafts[i].message.sender_number};
    }
    for (size_t i = 0; i < reading->member_count; i++) {
        const struct chat_draft_member *member = &reading->members[i];
        out_places[count++] = (struct member_place){.conversation = member->conversation,
                                                    .member = member->member,
                                                    .is_named = member->is_named,
                                                    .is_outsider = member->is_outsider,
                                                    .has_marker = member->has_marker,
                                                    .marker = member->marker};
    }
    return count;
}

static void place_members(struct chat_log *log, const struct member_place *places, size_t count)
{
    size_t used = 0;
    for (size_t i = 0; i < count; i++) {
        if (i > 0 && places[i].conversation == places[i - 1].conversation &&
            places[i].member == places[i - 1].member) {
            continue;
        }
        struct chat_conversation *conversation = &log->conversations[places[i].conversation];
        if (conversation->member_count++ == 0) {
            conversation->members = &log->members[used];
        }
        log->members[used++] = (struct chat_member){
            .name = log->senders.names[places[i].member],
            .number = places[i].member,
            .marker = places[i].marker,
            .has_marker = places[i].has_marker,
            .has_left =
                places[i].is_outsider || (conversation->members_are_all && !places[i].is_named)};
    }
}

static size_t count_members(const struct member_place *places, size_t count)
{
    size_t members = 0;
    for (size_t i = 0; i < count; i++) {
        members += i == 0 || places[i].conversation != places[i - 1].conversation ||
                   places[i].member != places[i - 1].member;
    }
    return members;
}

static bool find_members(struct chat_reading *reading)
{
    struct chat_log *log = reading->log;
    size_t most = reading->draft_count + reading->member_count;
    struct member_place *places = calloc(most + 1, sizeof(*places));
    if (places) {
        size_t count = gather_members(reading, places);
        COLUMBA_ASSERT(count == most);
        qsort(places, count, sizeof(*places), place_order);
        log->members = calloc(count_members(places, count) + 1, sizeof(*log->members));
        if (log->members) {
            place_members(log, places, count);
        }
    }
    free(places);
    for (size_t i = reading->member_count; i-- > 0;) {
        const struct chat_draft_member *named = &reading->members[i];
        if (named->is_named) {
            log->conversations[named->conversation].owner = log->senders.names[named->member];
        }
    }
    return log->members != NULL;
}

/* ---- the whole ---------------------------------------------------------------------------------
 */

static void settings_add(struct chat_settings *settings, const struct chat_settings *said)
{
    settings->kind = said->kind ? said->kind : settings->kind;
    settings->history = said->history ? said->history : settings->history;
    settings->title = said->title ? said->title : settings->title;
    settings->source = said->source ? said->source : settings->source;
    settings->is_name_guessed |= said->is_name_guessed;
}

bool chat_drafts_assemble(struct chat_reading *reading)
{
    struct chat_log *log = reading->log;
    bool is_grouped = group(reading);
    for (size_t i = 0; is_grouped && i < reading->created_count; i++) {
        const struct chat_draft_created *said = &reading->created[i];
        struct chat_conversation *conversation = &log->conversations[said->conversation];
        if (said->created_at_ms > 0) {
            conversation->created_at_ms = said->created_at_ms;
        }
        conversation->members_are_all |= said->members_are_all;
        settings_add(&conversation->settings, &said->settings);
    }
    if (!is_grouped || !find_members(reading)) {
        return chat_reading_fail(reading, "out of memory");
    }
    for (size_t i = 0; i < log->conversation_count; i++) {
        sort(&log->conversations[i]);
        chat_reading_unordered(reading, log->conversations[i].unordered,
                               log->conversations[i].unordered_line);
        if (log->is_table) {
            rows_order_by_id(&log->conversations[i]);
        }
        if (log->is_table || log->has_several_files) {
            drop_repeated_rows(reading, &log->conversations[i]);
        }
        const struct chat_message *surplus = number_messages(&log->conversations[i]);
        if (surplus) {
            return chat_reading_fail(
                reading,
                "%u messages of one conversation have the same time as line %" PRIu64
                ": too many to give each an id",
                CHAT_PLACES_MAX - CHAT_PLACE_FIRST, surplus->line);
        }
        order_ids(reading, &log->conversations[i]);
    }
    return true;
}

bool chat_url_is_of_upload(const char *url)
{
    struct columba_attachment about;
    return columba_attachment_of(url, &about) == COLUMBA_ERROR_OK;
}

static bool has_mentions(const struct columba_envelope *envelope)
{
    return envelope->mention_count > 0 || envelope->mentions_everybody;
}

static const char *medium_difference(const struct chat_message *expected,
                                     const struct columba_message *got)
{
    const bool lacks_url = expected->may_lack_url && !got->media_url[0];
    if (got->type != expected->type && !(lacks_url && got->type == COLUMBA_TYPE_TEXT)) {
        return "another type";
    }
    if (strcmp(got->media_url, expected->media_url ? expected->media_url : "") != 0 && !lacks_url &&
        !(expected->may_be_uploaded && chat_url_is_of_upload(got->media_url))) {
        return "another media URL";
    }
    return NULL;
}

const char *chat_message_difference(const struct chat_message *expected,
                                    const struct columba_message *got)
{
    if (got->problem != COLUMBA_ERROR_OK) {
        return got->problem_text[0] ? got->problem_text : columba_error_text(got->problem);
    }
    if (got->is_deleted) {
        return "deleted since";
    }
    if (strcmp(got->from, expected->sender) != 0) {
        return "another sender";
    }
    if (got->created_at_ms != expected->ts_ms) {
        return "another time";
    }
    const uint64_t text_hash = XXH3_64bits(got->body, got->body_bytes);
    if (!chat_message_has_text(expected, text_hash)) {
        return "another text";
    }
    /* With the other text, only one of the two imports had the file. */
    const char *medium =
        text_hash == expected->variant_hash ? NULL : medium_difference(expected, got);
    if (medium) {
        return medium;
    }
    struct columba_envelope envelope =
        expected->envelope ? *expected->envelope : (struct columba_envelope){0};
    if (expected->lacks_parent) { /* a longer file may have had it */
        envelope.reply_to = got->envelope->reply_to;
    }
    if (expected->may_lack_mentions && (!has_mentions(got->envelope) || !has_mentions(&envelope))) {
        envelope.mentions = got->envelope->mentions;
        envelope.mention_count = got->envelope->mention_count;
        envelope.mentions_everybody = got->envelope->mentions_everybody;
    }
    if (!envelope_is_same(got->envelope, &envelope)) {
        return "another reply, mention, lifetime or medium";
    }
    return NULL;
}
