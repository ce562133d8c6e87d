/*
 * The reads and writes that each request takes: at which level, and what its client is told where
 * too few replicas are there for one of them. A step is its table, in capitals if it is written,
 * and
 *
 *   /a  the level that is asked for, else the keyspace's    /k  the keyspace's in any case
 *   /w  the one that is asked for only if it is weak        /q  QUORUM in any case
 *   /d  that of devices: QUORUM, or LOCAL_QUORUM where the keyspace is read so
 *
 *   ?   without it the outcome is unknown    +  it is answered all the same; else it is refused
 */
#include "coordinator_world.h"

#include <ctype.h>

#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/write.h"
#include "node/core/state.h"
#include "proto/wide.h"

#define STEPS_MAX 32u
#define BEN user("ben")
#define CLUB conversation("club")
/* Of the keyspace; all levels here differ, and each is a quorum at least. */
#define READS CONSISTENCY_TWO
#define WRITES CONSISTENCY_THREE
#define WEAK CONSISTENCY_LOCAL_QUORUM
#define STRONG CONSISTENCY_ALL

struct way {
    struct message request;
    const char *steps;
};

static struct run {
    bool is_on;
    unsigned count, failing; /* from 1 */
    struct step {
        uint32_t table;
        bool writes;
        enum consistency level;
    } steps[STEPS_MAX];
    const char *outcome;
} run;

static struct message hello, news, put, in_trio;
static struct device ben, eve;

/* False: it has failed. */
static bool step_begin(struct core *core, struct op *op, struct step step, op_next *next)
{
    if (!run.is_on) {
        return true;
    }
    assert_true(run.count < STEPS_MAX);
    run.steps[run.count++] = step;
    if (run.count != run.failing) {
        return true;
    }
    op->status = (struct message_status){.error = ERR_UNAVAILABLE, .needed = 7, .received = 5};
    next(core, op);
    return false;
}

__typeof__(arena_copy) __real_arena_copy;
static op_next *readers[STAGE_NODES][4096];

/* In all tests of the program a page goes with its step, as where the own disk answers last. */
static void page_hand_on(struct core *core, struct op *op)
{
    if (op->status.error == COLUMBA_OK && op->read->packed.size > 0) {
        (void)__real_arena_copy(&core->effects.arena, op->read->packed, &op->read->packed);
    }
    if (op->status.error != COLUMBA_OK) {
        op->read = NULL; /* as where there was no memory for it: nobody may look into it */
    }
    readers[core->config.self][op->index](core, op);
}

/* The linker leads here. */
__typeof__(read_start) __wrap_read_start;
__typeof__(read_start_batched) __real_read_start_batched, __wrap_read_start_batched;
__typeof__(write_start) __real_write_start, __wrap_write_start;

void __wrap_read_start(struct core *core, struct op *op, const struct partition *partition,
                       const struct message_read *query, enum consistency level, op_next *next)
{
    __wrap_read_start_batched(core, op, partition, query, level, NULL, next);
}

void __wrap_read_start_batched(struct core *core, struct op *op, const struct partition *partition,
                               const struct message_read *query, enum consistency level,
                               struct read_batch *batch, op_next *next)
{
    manners_check_read(&partition->id, query);
    if (step_begin(core, op, (struct step){query->table, false, level}, next)) {
        assert_true(op->index < COUNT_OF(readers[0]));
        readers[core->config.self][op->index] = next;
        __real_read_start_batched(core, op, partition, query, level, batch, page_hand_on);
    }
}

void __wrap_write_start(struct core *core, struct op *op, const struct partition *partition,
                        const struct message_write *write, enum consistency level, op_next *next)
{
    manners_check_write(core, &partition->id, write);
    world.write_level = level;
    if (step_begin(core, op, (struct step){write->packed.data[0], true, level}, next)) {
        __real_write_start(core, op, partition, write, level, next);
    }
}

/* N1 has nothing at hand, and alone has a message of the club and a row of gus's inbox. */
static void world_fill(enum consistency reads)
{
    static uint8_t bytes[32];
    struct writer columns = writer_of(bytes, sizeof bytes);
    wide_column_write(&columns, &(struct wide_column){.kind = WIDE_LAST, .name = TEXT("n")});
    settings.fanout_members_max = 3;
    settings.hint_window_ms = 0;
    world_begin();
    struct topology_keyspace *keyspaces =
        (void *)(uintptr_t)stage_core(world.stage, N1)->cluster.topology->keyspaces;
    keyspaces[0].read_consistency = keyspaces[0].write_consistency = CONSISTENCY_ONE;
    keyspaces[1].read_consistency = reads;
    keyspaces[1].write_consistency = WRITES;
    stage_keyspace(world.stage, 1);
    done(N2, creating("club", "", "ann ben"));
    done(N2, creating("news", "", "ann ben cid eve"));
    done(N2, creating("direct:ann,ben", "", "ann ben"));
    done(N2, creating("trio", "", "uma vic wes"));
    in_trio = done(N2, sending("trio", "uma", "hello"));
    done(N2, ruling(CONTACT_ASKS, "dan", ""));
    stage_node_restarts(world.stage, N1); /* else the next start has these events once more */
    ben = (struct device){.user = "ben", .node = N2};
    assert_true(device_step(&ben));
    eve = (struct device){.user = "eve", .node = N2};
    device_listen(&eve);
    hello = done(N2, sending("club", "ann", "hello"));
    done(N2, changing(CHANGE_REACTION, &hello, "ann"));
    news = done(N2, mentioning("news", "ann", "ben"));
    done(N2, changing(CHANGE_PIN, &news, "ann"));
    done(N2, setting("club", "", (struct message_conversation_set){.title = filler(1)}));
    put = done(
        N2, REQUEST(WIDE_WRITE, .wide_write = {CLUB, TEXT("a"), .columns = writer_done(&columns)}));
    const struct message lone = sending("club", "ann", "lone");
    const struct message_history_row message = {.message = lone.send.message,
                                                .content = lone.send.content};
    const struct message_inbox_import_row row = {user("gus"), CLUB, .last = message.message};
    done_alone(N1, REQUEST(HISTORY_IMPORT, .history_import = {CLUB, &message, .row_count = 1}));
    done_alone(N1, REQUEST(INBOX_IMPORT, .inbox_import = {&row, .row_count = 1}));
    stage_node_restarts(world.stage, N1);
}

typedef struct way way_of(unsigned number);

static struct run way_run(way_of *way, unsigned number, enum consistency reads, uint32_t level,
                          unsigned failing)
{
    world_fill(reads);
    run = (struct run){.is_on = true, .failing = failing, .outcome = "+"};
    const struct message *answer = ask(N1, at_level(level, way(number).request));
    run.is_on = false;
    if (error_of(answer) != COLUMBA_OK) {
        assert_int_equal(error_of(answer), ERR_UNAVAILABLE);
        assert_int_equal(answer->status.needed, 7);
        assert_int_equal(answer->status.received, 5);
        run.outcome = answer->status.outcome_unknown ? "?" : "";
    }
    world_renew();
    return run;
}

static char level_letter(struct step plain, enum consistency weak, enum consistency strong,
                         enum consistency local)
{
    const bool is_fixed = weak == plain.level && strong == plain.level;
    if (plain.level != (plain.writes ? WRITES : READS)) {
        return !is_fixed || plain.level != CONSISTENCY_QUORUM ? '!' : local == WEAK ? 'd' : 'q';
    }
    return is_fixed           ? 'k'
           : weak != WEAK     ? '!'
           : strong == STRONG ? 'a'
           : strong == READS  ? 'w'
                              : '!';
}

static const char *steps_of(way_of *way, unsigned number)
{
#define X(name, its, clustering_bytes) [its] = #name,
    static const char *const tables[] = {SCHEMA_TABLES(X)};
#undef X
    static char text[STEPS_MAX * 20];
    char *end = text;
    const struct run plain = way_run(way, number, READS, 0, 0),
                     weak = way_run(way, number, READS, WEAK, 0),
                     strong = way_run(way, number, READS, STRONG, 0),
                     local = way_run(way, number, WEAK, 0, 0);
    assert_true(plain.count > 0 && weak.count == plain.count && strong.count == plain.count);
    for (unsigned i = 0; i < plain.count; i++) {
        const struct step step = plain.steps[i];
        for (const char *letter = tables[step.table]; *letter != '\0'; letter++) {
            *end++ = (char)(step.writes ? *letter : tolower(*letter));
        }
        end += snprintf(
            end, 5, "/%c%s ",
            level_letter(step, weak.steps[i].level, strong.steps[i].level, local.steps[i].level),
            way_run(way, number, READS, 0, i + 1).outcome);
    }
    end[-1] = '\0';
    return text;
}

static void ways_check(way_of *way)
{
    for (unsigned number = 0;; number++) {
        world_begin();
        ben = eve = (struct device){.user = "ben"};
        const char *expected = way(number).steps;
        world_renew();
        if (expected == NULL) {
            return;
        }
        assert_string_equal(steps_of(way, number), expected);
    }
}

static struct way of_messages(unsigned number)
{
    static struct message_delivered_mark mark;
    static struct message_history_row old;
    static struct message_inbox_import_row row;
    const struct message unsent = sending("club", "ann", "old");
    mark = (struct message_delivered_mark){CLUB, hello.send.message};
    old = (struct message_history_row){.message = unsent.send.message,
                                       .content = unsent.send.content};
    row = (struct message_inbox_import_row){BEN, CLUB, mark.up_to, .marker = mark.up_to};
    const struct way ways[] = {
        {sending("club", "ann", "hi"), "conversation/w MESSAGE/a"},
        {sending("news", "ann", "hi"), "conversation/w member/w MESSAGE/a message/k+"},
        {mentioning("news", "ann", "ben"),
         "conversation/w member/w MESSAGE/a message/k+ member/k+"},
        {changing(CHANGE_EDIT, &hello, "ann"), "conversation/w message/k change/k MESSAGE/a"},
        {changing(CHANGE_PIN, &hello, "ben"),
         "conversation/w message/k member/d contact/w change/k pin/k MESSAGE/a"},
        {changing(CHANGE_HIDING, &hello, "ben"), "conversation/w message/k change/k MESSAGE/a"},
        {changing(CHANGE_DELETION, &news, "ann"),
         "conversation/w member/w message/k MESSAGE/a member/k+"},
        {marking("vic", &in_trio), "conversation/w message/w INBOX/a MEMBER/a? contact/w+"},
        {REQUEST(MARK_DELIVERED, .mark_delivered = {BEN, &mark, .mark_count = 1}),
         "conversation/w message/w MEMBER/a"},
        {REQUEST(HISTORY_IMPORT, .history_import = {CLUB, &old, .row_count = 1}),
         "device/w conversation/w message/w MESSAGE/a"},
        {REQUEST(INBOX_IMPORT, .inbox_import = {&row, .row_count = 1}),
         "device/w INBOX/a MEMBER/a?"},
        {REQUEST(INBOX_SET, .inbox_set = {BEN, CLUB, .choices = INBOX_CHOICE_PINNED}),
         "conversation/w inbox/w INBOX/a"},
        {REQUEST(TYPING, .typing = {.conversation = CLUB, .from = TEXT("ben")}),
         "conversation/k contact/k+"},
        {.steps = NULL}};
    return ways[number];
}

static struct way of_acts(unsigned number)
{
    const struct way ways[] = {
        {creating("new", "ann", "dan"),
         "conversation/w contact/w contact/w INBOX/k INBOX/a INBOX/a "
         "contact/w contact/w CONVERSATION/a contact/w? contact/w? "
         "conversation/k+ conversation/k+"},
        {acting(ACT_ADD, "club", "ann", "dan"), "conversation/w member/w contact/w INBOX/k "
                                                "CONVERSATION/a conversation/k+ conversation/k+"},
        {acting(ACT_ADD, "club", "", "cid dan"),
         "conversation/w member/w contact/w contact/w CONVERSATION/a conversation/k+"},
        {acting(ACT_ADD, "news", "", "dan"), "conversation/w member/w contact/w CONVERSATION/a"},
        {acting(ACT_ADD, "club", "", "ben"),
         "conversation/w member/w CONVERSATION/a contact/w? contact/w?"},
        {acting(ACT_REMOVE, "club", "ann", "ann"),
         "conversation/w member/w member/k CONVERSATION/a conversation/k+ member/k+ "
         "conversation/k+"},
        {acting(ACT_REMOVE, "news", "", "ben"),
         "conversation/w member/w CONVERSATION/a conversation/k+ followed/k+ recent/k+ message/k+ "
         "INBOX/k+"},
        {setting("club", "ann", (struct message_conversation_set){.retention_s = 60}),
         "conversation/w member/w CONVERSATION/a conversation/k+"},
        {giving(MEMBER_ADMIN, "news", "ben"),
         "conversation/w member/w CONVERSATION/a conversation/k+"},
        {ruling(CONTACT_BLOCKED, "ben", "ann"),
         "contact/w CONTACT/a MEMBER/a? inbox/w? inbox/w? conversation/w? conversation/w? "
         "MEMBER/a? conversation/w? CONVERSATION/a? conversation/w? conversation/w? "
         "CONVERSATION/a?"},
        {.steps = NULL}};
    return ways[number];
}

static struct way of_pages(unsigned number)
{
    const struct way ways[] = {
        {history_of("direct:ann,ben"), "message/a conversation/w"},
        {REQUEST(HISTORY_READ, .history_read = {CLUB, .reader = BEN}), "conversation/k message/a"},
        {REQUEST(HISTORY_READ, .history_read = {CLUB, .without_deleted = true}),
         "message/a message/a"},
        {REQUEST(HISTORY_READ, .history_read = {conversation("news"), .only_pinned = true}),
         "pin/a message/a"},
        {REQUEST(INBOX_READ, .inbox_read = {BEN, .with_previews = true}),
         "inbox/a followed/a recent/a+ message/a+ member/d+ inbox/a message/a+ message/a+ "
         "member/d+ member/d+"},
        {REQUEST(INBOX_READ, .inbox_read = {BEN, .conversation = CLUB}),
         "inbox/a followed/a recent/a+ message/a+ member/d+ inbox/a"},
        {inbox_of("gus"), "inbox/a inbox/a"},
        {REQUEST(MEMBERS_READ, .members_read = {CLUB, .reader = BEN}), "conversation/k member/a"},
        {REQUEST(CONVERSATION_GET, .conversation_get.conversation = CLUB), "conversation/a"},
        {REQUEST(CONTACTS_READ, .contacts_read.user = BEN), "contact/a"},
        {.steps = NULL}};
    return ways[number];
}

static struct way of_devices_and_rows(unsigned number)
{
    const struct way ways[] = {
        {asking(&(struct device){.user = "cid"}), "position/d followed/d POSITION/d"},
        {asking(&eve), "position/d followed/d change/d conversation/d+ "
                       "member/d message/d conversation/d+ member/d"},
        {asking(&ben), "position/d followed/d change/d message/d member/d message/d member/d"},
        {REQUEST(DEVICES_READ, .devices_read.user = BEN), "position/d device/d"},
        {REQUEST(PRESENCE_READ, .presence_read.user = BEN), "position/d"},
        {REQUEST(DEVICE_UNLINK, .device_unlink = {BEN, asking(&ben).sync.device}),
         "position/d POSITION/d"},
        {REQUEST(DEVICE_SET, .device_set = {TEXT("ben"), .device = TEXT("phone")}),
         "device/w DEVICE/a"},
        {put, "WIDE/a"},
        {REQUEST(WIDE_READ, .wide_read.partition = CLUB), "wide/a"},
        {REQUEST(WIDE_CLEAR,
                 .wide_clear = {CLUB, .stamp = hlc_of_unix_ms(stage_unix_ms(world.stage))}),
         "wide/a COVER/a"},
        {REQUEST(WIDE_CHANGE, .wide_change = {CLUB, TEXT("a"), .removal = WIDE_REMOVES_ROW}),
         "wide/q WIDE/q?"},
        {.steps = NULL}};
    return ways[number];
}

static void each_step_has_its_level_and_a_client_is_told_which_replicas_it_lacked(void **state)
{
    (void)state;
    ways_check(of_messages);
    ways_check(of_acts);
    ways_check(of_pages);
    ways_check(of_devices_and_rows);
}

int test_coordinator_steps(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(each_step_has_its_level_and_a_client_is_told_which_replicas_it_lacked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
