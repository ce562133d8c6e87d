/*
 * Each kind of request, with each allocation and each read of the disk failing in turn, and the
 * disk full after each commit. It is held against the same request without a mishap:
 *
 *   - it has the same answer and leaves the same in the store, or it is told of the trouble, or its
 *     answer is counted as dropped;
 *   - a client's that is refused without a doubt has left nothing;
 *   - nothing stays under way, and all memory is given back.
 */
#include "solo.h"

#include <stdlib.h>
#include <xxhash.h>

#include "node/core/machine/mail.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/happening.h"
#include "proto/wide.h"
#include "tests/sim/model/found.h"

#define CALM_MS (12u * SECOND_MS) /* a take-over has had its turn */
#define ANSWER_MAX_BYTES (4u * KIB)

/* Makes what the request of this number needs, and posts it by `post`. False: there is none. */
typedef bool requests(unsigned number);

struct outcome {
    bool is_of_client, has_failed, is_answered, has_dropped, is_in_doubt, is_overloaded;
    enum columba_error error;
    uint8_t answer[ANSWER_MAX_BYTES];
    size_t answer_bytes;
    uint64_t stored_before, stored;
};

static struct {
    unsigned *failing, at;
    struct outcome outcome;
} trial;

/* Of the rows that clients see, but for registers, in which promises stay; and without
 * stamps, which are later where something had to be repeated. */
static uint64_t stored_hash(void)
{
    solo_step(&(struct event){.type = EVENT_FOLD});
    solo_play();
    const struct key_bytes begin = tokens_begin_key(0), end = tokens_end_key(UINT64_MAX);
    const struct scan_result found =
        found_view(solo.engine, &(struct read_query){.space = SPACE_ROWS,
                                                     .begin = key_slice(&begin),
                                                     .end = key_slice(&end),
                                                     .limit_rows = PAGE_MAX_ROWS,
                                                     .limit_bytes = PAGE_MAX_BYTES});
    struct packed_reader reader;
    struct packed_row row;
    uint64_t hash = 0;
    packed_reader_init(&reader, found.packed);
    while (packed_reader_next(&reader, &row)) {
        struct row_reader cells;
        assert_true(row_reader_init(&cells, row.row));
        for (struct cell cell; row.table != TABLE_REGISTER && row_reader_next(&cells, &cell);) {
            if (row.table == TABLE_INBOX && cell.column == COLUMN_INBOX_REQUEST &&
                cell.value.data[0] == 0) {
                continue; /* it puts the row on no list (direct_blocks.h) */
            }
            if (row.table == TABLE_WIDE && cell.column == COLUMN_WIDE_TRUNCATED) {
                cell.value = NOTHING; /* a stamp */
            }
            const struct slice parts[] = {row.clustering, cell.subkey, cell.value};
            for (size_t i = 0; i < COUNT_OF(parts); i++) {
                hash = XXH3_64bits_withSeed(parts[i].data, parts[i].size, hash + cell.column);
            }
        }
    }
    return hash;
}

__typeof__(mail_answer) __real_mail_answer, __wrap_mail_answer;

/* The linker leads here. */
void __wrap_mail_answer(struct core *core, const struct answer_to *to,
                        const struct message *message)
{
    trial.outcome.is_overloaded |= message != NULL && error_of(message) == ERR_OVERLOADED;
    __real_mail_answer(core, to, message);
}

static unsigned failing_write;

static void disk_fills(void)
{
    if (failing_write > 0 && --failing_write == 0) {
        solo_step(&(struct event){.type = EVENT_DISK, .disk.is_full = true});
    }
    solo.while_committing = failing_write > 0 ? disk_fills : NULL;
}

static bool post(uint16_t from, const struct message *request)
{
    struct outcome *outcome = &trial.outcome;
    *outcome = (struct outcome){.is_of_client = from == NODE_NONE};
    outcome->stored_before = outcome->is_of_client ? stored_hash() : 0;
    const unsigned said_before = solo.said_count;
    *trial.failing = trial.at;
    disk_fills();
    const uint64_t asked = solo_post(from, request);
    solo_play();
    outcome->has_failed = trial.at > 0 && *trial.failing == 0;
    *trial.failing = 0;
    solo_step(&(struct event){.type = EVENT_DISK, .disk.is_full = false});
    if (solo_answer(asked) == NULL || solo_counters().outbox_entries > 0) {
        solo_wait(CALM_MS);
    }
    for (unsigned i = said_before; i < solo.said_count; i++) {
        const struct said *said = solo.said[i];
        if (said->is_answer && said->request_id == asked) {
            assert_false(outcome->is_answered);
            outcome->is_answered = true;
            outcome->error = error_of(&said->message);
            outcome->is_in_doubt =
                outcome->error == ERR_OUTCOME_UNKNOWN ||
                (said->message.type == MESSAGE_STATUS && said->message.status.outcome_unknown);
            if (said->message.type == MESSAGE_WRITTEN &&
                said->message.written.membership_version == MEMBERSHIP_VERSION_UNREAD) {
                outcome->error = ERR_OVERLOADED; /* as good as that, to who needs the version */
            }
            outcome->answer_bytes = said->bytes.size;
            assert_true(said->bytes.size <= ANSWER_MAX_BYTES);
            memcpy(outcome->answer, said->bytes.data, said->bytes.size);
        }
    }
    outcome->has_dropped = solo_counters().effects_dropped > 0;
    outcome->is_overloaded |= solo_counters().overloaded > 0;
    outcome->stored = stored_hash();
    return true;
}

static bool is_trouble(enum columba_error error)
{
    return error == ERR_NO_MEMORY || error == ERR_OVERLOADED || error == ERR_IO ||
           error == ERR_DISK_FULL || error == ERR_TIMEOUT || error == ERR_UNAVAILABLE ||
           error == ERR_OUTCOME_UNKNOWN;
}

/* NULL: it holds. */
static const char *problem_of(const struct outcome *outcome, const struct outcome *lucky)
{
    if (!outcome->is_answered) {
        return outcome->has_dropped ? NULL : "no answer";
    }
    if (outcome->is_of_client && outcome->error == ERR_OVERLOADED && !outcome->is_overloaded) {
        return "overloaded, which no replica has said and nobody has counted";
    }
    if (outcome->error != COLUMBA_OK) {
        const bool has_left_something = outcome->is_of_client && !outcome->is_in_doubt &&
                                        outcome->stored != outcome->stored_before;
        return !is_trouble(outcome->error) ? "another refusal"
               : has_left_something        ? "refused, and stored"
                                           : NULL;
    }
    if (!slice_equal(slice_of(outcome->answer, outcome->answer_bytes),
                     slice_of(lucky->answer, lucky->answer_bytes))) {
        return "another answer";
    }
    return outcome->stored == lucky->stored ? NULL : "something else is stored";
}

static bool try(requests *request, unsigned number, unsigned *failing, unsigned at)
{
    solo_reopen(0, 1);
    solo_start();
    trial.failing = failing;
    trial.at = at;
    return request(number);
}

static void sweep(requests *request)
{
    static struct outcome lucky;
    unsigned *const kinds[] = {&solo.failing_allocation, &solo.failing_read, &failing_write};
    static const char *const names[] = {"allocation", "read", "write"};
    unsigned problems = 0;
    for (unsigned number = 0; try(request, number, kinds[0], 0); number++) {
        lucky = trial.outcome;
        assert_true(lucky.is_answered);
        assert_int_equal(lucky.error, COLUMBA_OK);
        for (unsigned kind = 0; kind < COUNT_OF(kinds); kind++) {
            for (unsigned at = 1; try(request, number, kinds[kind], at) && trial.outcome.has_failed;
                 at++) {
                const char *problem = problem_of(&trial.outcome, &lucky);
                if (problem != NULL) {
                    print_error("request %u, %s %u fails: %s (error %d)\n", number, names[kind], at,
                                problem, (int)trial.outcome.error);
                    problems++;
                }
            }
        }
    }
    assert_int_equal(problems, 0);
}

#define POST_ONE_OF(from, number, all) ((number) < COUNT_OF(all) && post(from, (all)[number]))

/* ---- of clients ---- */

static bool acts(unsigned number)
{
    const struct id club = conversation_make("club", "ann", NULL);
    const struct message_member ben = {TEXT("ben")};
    const struct message *const all[] = {
        MESSAGE(CONVERSATION_CREATE, .conversation_create = {.name = TEXT("new"), .by = ben.name}),
        MESSAGE(MEMBERS_CHANGE, .members_change = {.conversation = club,
                                                   .kind = ACT_ADD,
                                                   .members = &ben,
                                                   .member_count = 1}),
        MESSAGE(
            CONVERSATION_SET,
            .conversation_set = {.conversation = club, .title = TEXT("Club"), .sets_title = true}),
        MESSAGE(CONTACT_SET,
                .contact_set = {.user = TEXT("ann"), .other = ben.name, .rule = CONTACT_BLOCKED}),
    };
    return POST_ONE_OF(NODE_NONE, number, all);
}

static bool messages_and_marks(unsigned number)
{
    const struct id club = conversation_make("club", "ann", NULL), ann = user_of("ann");
    const struct id hello =
        send_content(club, (struct content){.sender = TEXT("ann"), .mentions = id_bytes(ann)});
    members_change(club, ACT_ADD, "ben");
    const struct message_delivered_mark marks[] = {{club, hello}, {conversation_of("none"), hello}};
    const struct message_history_row old = {.message = id_at(solo.unix_ms - DAY_MS, "ann"),
                                            .content = text_of("ann", "old")};
    const struct message *const all[] = {
        MESSAGE(SEND,
                .send = {.conversation = club, .message = old.message, .content = old.content}),
        MESSAGE(HISTORY_IMPORT,
                .history_import = {.conversation = club, .rows = &old, .row_count = 1}),
        change_of(club, hello, "ann", CHANGE_EDIT, text_of("ann", "hi")),
        change_of(club, hello, "ben", CHANGE_REACTION, slice_of((const uint8_t *)"\0+", 2)),
        MESSAGE(MARK_READ, .mark_read = {.user = ann, .conversation = club, .up_to = hello}),
        MESSAGE(MARK_DELIVERED, .mark_delivered = {.user = ann, .marks = marks, .mark_count = 1}),
        change_of(club, hello, "ann", CHANGE_DELETION, NOTHING),
        MESSAGE(TYPING, .typing = {.conversation = club, .from = TEXT("ann")}),
    };
    return POST_ONE_OF(NODE_NONE, number, all);
}

static bool in_a_channel(unsigned number)
{
    solo.config.fanout_members_max = 1;
    solo_start();
    const struct id news = conversation_make("news", "ann", "ben", NULL), ann = user_of("ann");
    const struct content mention = {.sender = TEXT("ben"), .mentions = id_bytes(ann)};
    const struct id hello = send_content(news, mention);
    const struct message *const all[] = {
        MESSAGE(SEND,
                .send = {news, id_at(solo.unix_ms + 1, "ben"), .content = content_of(mention)}),
        change_of(news, hello, "ben", CHANGE_PIN, NOTHING),
        MESSAGE(INBOX_SET,
                .inbox_set = {ann, news, .choices = INBOX_CHOICE_DRAFT, .draft = TEXT("draft")}),
        MESSAGE(HISTORY_READ, .history_read = {news, .reader = ann}),
        MESSAGE(MEMBERS_READ, .members_read = {news, .reader = ann}),
        MESSAGE(PRESENCE_READ, .presence_read.user = ann),
    };
    return POST_ONE_OF(NODE_NONE, number, all);
}

static bool of_users(unsigned number)
{
    const struct id club = conversation_make("club", "ann", NULL), ann = user_of("ann");
    const struct id hello = id_at(solo.unix_ms, "ann");
    const struct message_inbox_import_row rows[] = {{user_of("ben"), club, .last = hello},
                                                    {user_of("cy"), club, .last = hello},
                                                    {ann, club, hello, .marker = hello}};
    assert_asked(MESSAGE(SYNC, .sync = {.user = ann, .device = ann, .session = 1}), COLUMBA_OK);
    assert_asked(MESSAGE(CONVERSATION_SET, .conversation_set = {.conversation = club,
                                                                .title = TEXT("Club"),
                                                                .sets_title = true}),
                 COLUMBA_OK);
    const struct message *const all[] = {
        MESSAGE(INBOX_IMPORT, .inbox_import = {.rows = rows, .row_count = 2}),
        MESSAGE(INBOX_IMPORT, .inbox_import = {.rows = rows + 2, .row_count = 1}),
        MESSAGE(DEVICE_SET, .device_set = {.user = TEXT("ann"),
                                           .device = TEXT("phone"),
                                           .push_token = TEXT("token")}),
        MESSAGE(DEVICE_UNLINK, .device_unlink = {.user = ann, .device = ann}),
        MESSAGE(INBOX_READ, .inbox_read.user = ann),
        MESSAGE(INBOX_READ, .inbox_read = {ann, .conversation = club}),
        MESSAGE(DEVICES_READ, .devices_read = {.user = ann}),
        MESSAGE(CONVERSATION_GET, .conversation_get = {.conversation = club}),
    };
    solo.user = number < 2 ? solo.user : ann;
    return POST_ONE_OF(NODE_NONE, number, all);
}

static bool of_applications(unsigned number)
{
    const struct id rows = id_of_name(ID_WIDE, TEXT("rows"));
    const struct slice city = column_of("city", TEXT("Lima"), 0), home = TEXT("home");
    assert_asked(
        MESSAGE(WIDE_WRITE, .wide_write = {.partition = rows, .key = home, .columns = city}),
        COLUMBA_OK);
    const uint64_t stamp = hlc_of_unix_ms(++solo.unix_ms);
    const struct message *const all[] = {
        MESSAGE(WIDE_WRITE,
                .wide_write = {.partition = rows, .key = TEXT("work"), .columns = city}),
        MESSAGE(WIDE_READ, .wide_read = {.partition = rows, .from = TEXT("a"), .to = TEXT("z")}),
        MESSAGE(
            WIDE_CLEAR,
            .wide_clear = {.partition = rows, .from = TEXT("a"), .to = TEXT("z"), .stamp = stamp}),
        MESSAGE(WIDE_CHANGE, .wide_change = {rows, home, .removal = WIDE_REMOVES_ROW, .has = city,
                                             .lacks = column_of("road", NOTHING, 0)}),
        MESSAGE(WIDE_READ,
                .wide_read = {rows, home, .to = slice_of("home", 5), .names = TEXT("\4city"),
                              .consistency = CONSISTENCY_SERIAL}),
        MESSAGE(REGISTER_CHANGE, .register_change = {.id = rows, .operation = rows, .value = home}),
    };
    return POST_ONE_OF(NODE_NONE, number, all);
}

/* ---- of peers ---- */

static bool to_be_written(unsigned number)
{
    const struct id club = conversation_make("club", "ann", NULL), rows = user_of("rows");
    const struct id hello = send_text(club, "ann", "hello");
    const struct cell city = {.column = COLUMN_WIDE_GREATEST, .subkey = TEXT("city")};
    const struct cell removal = {.column = COLUMN_WIDE_DELETED,
                                 .timestamp = hlc_of_unix_ms(solo.unix_ms - DAY_MS)};
    assert_peer_asked(write_of(PARTITION_WIDE, rows, packed_of(TABLE_WIDE, TEXT("a"), removal)),
                      COLUMBA_OK);
    solo_start(); /* it remembers neither ids nor versions */
    struct message *told = message_write_of(club, id_at(solo.unix_ms, "ann"), "new");
    struct message *admitted = message_kept(told);
    admitted->write.membership_version = UINT64_MAX;
    told->write.has_outbox = true;
    told->write.outbox_kind = HAPPENED_MESSAGE;
    told->write.outbox_message = hello;
    const struct message *const all[] = {
        message_write_of(club, hello, "hello"),
        told,
        admitted,
        write_of(PARTITION_WIDE, rows, packed_of(TABLE_WIDE, TEXT("home"), city)),
        MESSAGE(BALLOT, .ballot = {.partition_kind = PARTITION_REGISTER,
                                   .partition = rows,
                                   .step = BALLOT_ACCEPT,
                                   .number = 5,
                                   .state = TEXT("state")}),
        MESSAGE(COLLECT, .collect = {.conversation = rows,
                                     .ids = TEXT("\1a"),
                                     .unix_ms = solo.unix_ms,
                                     .table = TABLE_WIDE}),
    };
    return POST_ONE_OF(PEER, number, all);
}

static bool to_be_read(unsigned number)
{
    const struct id club = conversation_make("club", "ann", NULL), ann = user_of("ann");
    const uint64_t token = token_of_partition(PARTITION_USER, &ann);
    const struct key_bytes begin = tokens_begin_key(token), end = tokens_end_key(token);
    send_text(club, "ann", "hello");
    const struct message *const all[] = {
        MESSAGE(READ, .read = {.partition_kind = PARTITION_CONVERSATION,
                               .partition = club,
                               .table = TABLE_MESSAGE,
                               .limit_rows = 5,
                               .limit_bytes = KIB,
                               .passes = PASSES_DEAD,
                               .unix_ms = solo.unix_ms}),
        MESSAGE(READ, .read = {0, PARTITION_USER, ann, TABLE_INBOX, .begin = id_bytes(club),
                               .end = letters(ID_BYTES), .limit_rows = 5, .limit_bytes = KIB,
                               .flags = READ_FOLD | READ_DIGEST}),
        MESSAGE(LOG_READ, .log_read = {.user = ann}),
        MESSAGE(LOGS_READ, .logs_read = {.first = token, .last = token, .lost = 1}),
        MESSAGE(COMPARE, .compare = {.begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .hash_key = 1,
                                     .lost = 1}),
    };
    return POST_ONE_OF(PEER, number, all);
}

static void what_peers_write_survives_any_mishap(void **state)
{
    (void)state;
    sweep(to_be_written);
}

static void what_peers_read_survives_any_mishap(void **state)
{
    (void)state;
    sweep(to_be_read);
}

static void acts_survive_any_mishap(void **state)
{
    (void)state;
    sweep(acts);
}

static void messages_and_marks_survive_any_mishap(void **state)
{
    (void)state;
    sweep(messages_and_marks);
    sweep(in_a_channel);
}

static void what_users_ask_survives_any_mishap(void **state)
{
    (void)state;
    sweep(of_users);
}

static void what_applications_ask_survives_any_mishap(void **state)
{
    (void)state;
    sweep(of_applications);
}

int test_solo_mishaps(void)
{
    const struct CMUnitTest tests[] = {
        TEST(what_peers_write_survives_any_mishap),
        TEST(what_peers_read_survives_any_mishap),
        TEST(acts_survive_any_mishap),
        TEST(messages_and_marks_survive_any_mishap),
        TEST(what_users_ask_survives_any_mishap),
        TEST(what_applications_ask_survives_any_mishap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
