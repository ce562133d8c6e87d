/*
 * What a store does by itself, it does whatever goes wrong on the way, and not more often than it
 * takes: each of its errands, under each kind of trouble.
 */
#include "store_timed_world.h"

#include <sodium.h>

#include "client/mls/crypto/secret_heap.h"

#include "client/store/internal.h"

static unsigned turn; /* each errand that is begun is another one */
static char word[16];
static struct id subject;
static size_t subject_bytes;

/* A call that fails says why, and has changed nothing. */
#define INSIST(call)                                                                               \
    for (enum columba_error_code code; (code = (call)) != COLUMBA_ERROR_OK;) {                     \
        assert_true(code == COLUMBA_ERROR_NO_MEMORY || code == COLUMBA_ERROR_DISK_FULL ||          \
                    code == COLUMBA_ERROR_IO);                                                     \
        assert_string_not_equal(columba_store_error(store), "");                                   \
    }

static bool newest_is_word(void)
{
    return strcmp(message_at(0)->message.body, word) == 0;
}

static void bob_speaks(void)
{
    subject = says("bob", word);
}

static void alice_speaks(void)
{
    INSIST(queue(word, NULL));
}

static bool is_sent_once(void)
{
    return newest_is_word() && message_at(0)->state == COLUMBA_MESSAGE_STORED &&
           strcmp(message_at(1)->message.body, word) != 0;
}

static void alice_edits(void)
{
    INSIST(columba_store_edit(store, message_at(0)->number, word, strlen(word)));
}

static bool is_edited(void)
{
    const struct fake_row *row = &node->rows[node->row_count - 1];
    return newest_is_word() && message_at(0)->change == 0 && row->edited != NULL &&
           memmem(row->edited, row->edited_size, word, strlen(word)) != NULL;
}

static void alice_reacts(void)
{
    INSIST(columba_store_react(store, message_at(0)->number, word));
}

static bool has_reaction(void)
{
    const struct columba_message *message = &message_at(0)->message;
    return message_at(0)->change == 0 && message->reaction_count == 1 &&
           strcmp(message->reactions[0].text, word) == 0;
}

static void alice_reads(void)
{
    subject = written("garden", text_by("bob", word));
    const struct columba_id up_to = id_out(&subject);
    INSIST(columba_store_mark_read(store, "garden", &up_to));
}

static bool is_marked(void)
{
    return id_equal(&node->last_up_to, &subject);
}

#define MUTED_MS (UINT64_C(1800000000000) + turn)

static void alice_mutes(void)
{
    const struct columba_inbox_choice choice = {
        .conversation = "garden", .set = COLUMBA_INBOX_SET_MUTED, .muted_until_ms = MUTED_MS};
    INSIST(columba_store_choose(store, &choice));
}

static bool is_muted_there(void)
{
    return node->last_choice.muted_until_ms == MUTED_MS;
}

static void alice_blocks(void)
{
    INSIST(columba_store_block(store, word, true));
}

static bool is_blocked_there(void)
{
    return strcmp(node->contact_name, word) == 0;
}

/* Only the nodes' list tells her device that bob is blocked, or not any more. */
static bool has_bob_on_odd_turns(struct fake_node *whose, const struct message *request,
                                 struct message *answer)
{
    static struct message_contact_row bob;
    (void)whose;
    bob = (struct message_contact_row){slice_of_text("bob"), CONTACT_BLOCKED};
    *answer = (struct message){.type = MESSAGE_CONTACTS,
                               .contacts = {.rows = &bob, .row_count = turn % 2}};
    return request->type == MESSAGE_CONTACTS_READ;
}

static void list_of_blocked_changes(void)
{
    world.script = has_bob_on_odd_turns;
    alice_blocks();
}

static bool is_bob_as_listed(void)
{
    return (strstr(shown(world.messages.list), "hello") == NULL) == turn % 2;
}

static void laptop_mutes(void)
{
    node->inbox[0].muted_until_ms = MUTED_MS;
    happens(HAPPENED_CHOICE, "alice", NULL);
}

static bool is_muted_here(void)
{
    return garden()->muted_until_ms == MUTED_MS;
}

static void bob_renames(void)
{
    strcpy(node->title, word);
    happens(HAPPENED_ACT, "bob", NULL);
}

static bool is_renamed(void)
{
    return strcmp(garden()->title, word) == 0;
}

/* The list of conversations would ask for it too. */
static void history_grows(void)
{
    columba_list_destroy(world.conversations.list);
    columba_list_destroy(world.conversations.in_file);
    world.conversations = (struct display){.count = 0};
    written("garden", text_by("bob", word));
    happens(HAPPENED_CHANNEL, "bob", NULL);
}

static bool decides_when_asked(struct fake_node *whose, const struct message *request,
                               struct message *answer)
{
    (void)whose;
    (void)answer;
    if (request->type == MESSAGE_HISTORY_READ) {
        row_at_node(&subject)->size = subject_bytes;
    }
    return false;
}

static void bob_speaks_undecided(void)
{
    bob_speaks();
    subject_bytes = row_at_node(&subject)->size;
    row_at_node(&subject)->size = 0;
    world.script = decides_when_asked;
}

static void bob_reads(void)
{
    node->bob_read = says("alice", word);
    happens(HAPPENED_READ, "bob", &node->bob_read);
}

static bool is_read(void)
{
    return newest_is_word() && message_at(0)->state == COLUMBA_MESSAGE_READ;
}

static const struct errand {
    const char *name;
    enum message_type request;
    void (*begin)(void);
    bool (*is_done)(void);
    bool is_given_up;   /* where the nodes refuse it for good */
    bool tells_of_disk; /* where its end cannot be written down */
} errands[] = {
    {"a message", MESSAGE_SEND, alice_speaks, is_sent_once, true, true},
    {"an edit", MESSAGE_CHANGE, alice_edits, is_edited, true, true},
    {"a reaction", MESSAGE_CHANGE, alice_reacts, has_reaction, true, true},
    {"a marker", MESSAGE_MARK_READ, alice_reads, is_marked, true, true},
    {"a choice", MESSAGE_INBOX_SET, alice_mutes, is_muted_there, true, true},
    {"a blocking", MESSAGE_CONTACT_SET, alice_blocks, is_blocked_there, true, false},
    {"the blocked", MESSAGE_CONTACTS_READ, list_of_blocked_changes, is_bob_as_listed, false, false},
    {"the inbox", MESSAGE_INBOX_READ, laptop_mutes, is_muted_here, false, false},
    {"a title", MESSAGE_CONVERSATION_GET, bob_renames, is_renamed, true, false},
    {"a page of history", MESSAGE_HISTORY_READ, history_grows, newest_is_word, false, false},
    {"an undecided message", MESSAGE_HISTORY_READ, bob_speaks_undecided, newest_is_word, false,
     false},
    {"receipts", MESSAGE_MEMBERS_READ, bob_reads, is_read, false, false},
};

/* Time for the first pause after a failure, and not for the longest. */
#define SOON_MS 400u

#define EXPECT(condition)                                                                          \
    if (!(condition)) {                                                                            \
        fail_msg("%s, turn %u: not %s", errand->name, turn, #condition);                           \
    }

static void errand_begin(const struct errand *errand)
{
    snprintf(word, sizeof(word), "w%ux", ++turn);
    asked(errand->request);
    errand->begin();
}

/* One errand for each test, in a garden where alice has answered and bob has read that. */
static int errand_world_begin(void **state)
{
    world_begin(state);
    turn = 0;
    node->bob_read = says("alice", "hi");
    device_opens();
    pass(SECOND);
    return 0;
}

static void is_repeated_ever_more_rarely(const struct errand *errand)
{
    world.refusals[errand->request].error = ERR_UNAVAILABLE;
    errand_begin(errand);
    pass(10 * SECOND);
    EXPECT(!errand->is_done());
    assert_in_range(asked(errand->request), 4, 10);
    world.refusals[errand->request].error = COLUMBA_OK;
    pass(15 * SECOND);
    EXPECT(errand->is_done());
}

static void is_repeated_soon_after_a_success(const struct errand *errand)
{
    world.refusals[errand->request].error = ERR_UNAVAILABLE;
    errand_begin(errand);
    until_asked(errand->request);
    world.refusals[errand->request].error = COLUMBA_OK;
    pass(SOON_MS);
    EXPECT(errand->is_done());
}

static void is_done_once(const struct errand *errand)
{
    errand_begin(errand);
    pass(SOON_MS);
    EXPECT(errand->is_done());
    EXPECT(asked(errand->request) == 1);
    pass(6 * SECOND);
    EXPECT(asked(errand->request) == 0);
}

static void waits_for_room_on_the_disk(const struct errand *errand)
{
    world.held_type = (int)errand->request;
    errand_begin(errand);
    until_asked(errand->request);
    ground.is_full = true;
    world.rings = 0;
    arrive();
    EXPECT(!errand->tells_of_disk || world.rings > 0);
    EXPECT(!errand->tells_of_disk || status_now().error.code == COLUMBA_ERROR_DISK_FULL);
    ground.is_full = false;
    pass(6 * SECOND);
    EXPECT(errand->is_done());
    EXPECT(asked(errand->request) > 0 || errand->request == MESSAGE_SEND ||
           errand->request == MESSAGE_CHANGE); /* these come back */
    happens(HAPPENED_DELIVERED, "bob", NULL);  /* any page */
    pass(SOON_MS);
    EXPECT(status_now().error.code == COLUMBA_ERROR_OK && status_now().queued == 0);
}

static void goes_on_when_the_store_is_opened_again(const struct errand *errand)
{
    world.refusals[errand->request].error = ERR_UNAVAILABLE;
    errand_begin(errand);
    until_asked(errand->request);
    device_closes();
    world.refusals[errand->request].error = COLUMBA_OK;
    pass(SECOND);
    device_opens();
    pass(SOON_MS);
    EXPECT(errand->is_done());
}

static void is_repeated_where_nobody_knows_whether_it_was_done(const struct errand *errand)
{
    world.refusals[errand->request] =
        (struct message_status){.error = ERR_INTERNAL, .outcome_unknown = true};
    errand_begin(errand);
    until_asked(errand->request);
    world.refusals[errand->request] = (struct message_status){.error = COLUMBA_OK};
    pass(SECOND);
    EXPECT(errand->is_done());
}

static void is_given_up(const struct errand *errand)
{
    world.refusals[errand->request].error = ERR_NOT_A_MEMBER;
    errand_begin(errand);
    pass(2 * SECOND);
    EXPECT((asked(errand->request) == 1) == errand->is_given_up);
}

static void ends_with_the_store(const struct errand *errand)
{
    world.refusals[errand->request].error = COLUMBA_OK;
    world.held_type = (int)errand->request;
    errand_begin(errand);
    until_asked(errand->request);
    device_closes();
    arrive();
}

/* A program may end without closing its store: nothing is written or asked for then. */
static void ends_with_the_client(const struct errand *errand)
{
    device_opens();
    world.held_type = (int)errand->request;
    errand_begin(errand);
    until_asked(errand->request);
    struct columba_client *next = hasty_client(NULL);
    ground.statements = 0;
    columba_client_destroy(client);
    EXPECT(ground.statements == 0);
    client = next; /* the old one is freed with its stores */
}

static void under_trouble(void **state)
{
    const struct errand *errand = *state;
    is_done_once(errand);
    is_repeated_ever_more_rarely(errand);
    is_repeated_soon_after_a_success(errand);
    waits_for_room_on_the_disk(errand);
    goes_on_when_the_store_is_opened_again(errand);
    if (errand->request != MESSAGE_CONVERSATION_GET) { /* a reading has no outcome */
        is_repeated_where_nobody_knows_whether_it_was_done(errand);
    }
    is_given_up(errand);
    ends_with_the_store(errand);
    ends_with_the_client(errand);
}

static bool is_over(const struct errand *errand)
{
    ground.is_spared = true;
    const bool is = errand->is_done() && status_now().queued == 0;
    ground.is_spared = false;
    return is;
}

static void sweep(const struct errand *errand, unsigned *left)
{
    for (unsigned nth = 1; *left == 0; nth++) {
        const enum columba_error_code before = store->trouble.code;
        *left = nth;
        errand_begin(errand);
        if (left == &ground.allocations_left) {
            const enum columba_error_code told = store->trouble.code;
            EXPECT(told == before || told == COLUMBA_ERROR_NO_MEMORY);
        }
        pass(SOON_MS);
        for (unsigned waits = 0; !is_over(errand); waits++) {
            EXPECT(waits < 10);
            pass(SECOND);
        }
        ground.is_spared = true;
        EXPECT(!newest_is_word() || found(word) == 1);
        ground.is_spared = false;
    }
    *left = 0;
}

static void whichever_write_or_allocation_fails(void **state)
{
    sweep(*state, &ground.commits_left);
    sweep(*state, &ground.begins_left);
    sweep(*state, &ground.allocations_left);
}

static void a_receipt_reaches_a_list_though_another_one_of_its_conversation_ends(void **state)
{
    (void)state;
    const struct id own = says("alice", "hi");
    device_opens_unseen();
    struct columba_list *before = columba_store_messages(store, "garden", 1);
    device_shows();
    struct columba_list *behind = columba_store_messages(store, "garden", 1);
    node->bob_read = own;
    happens(HAPPENED_READ, "bob", &own);
    settle();
    columba_list_destroy(before);
    columba_list_destroy(behind);
    SHOWS("hello< hiv ");
    pass(100);
    SHOWS("hello< hir ");
}

int main(void)
{
    static char names[2 * COUNT(errands)][100];
    struct CMUnitTest tests[COUNT(names) + 1] = {
        [COUNT(names)] =
            TIMED_TEST(a_receipt_reaches_a_list_though_another_one_of_its_conversation_ends)};
    for (size_t i = 0; i < COUNT(names); i++) {
        const struct errand *errand = &errands[i / 2];
        snprintf(names[i], sizeof(names[i]), "%s: %s", errand->name,
                 i % 2 == 0 ? "done once, repeated with pauses, ended with the store"
                            : "done whichever write or allocation fails");
        tests[i] = (struct CMUnitTest){
            names[i], i % 2 == 0 ? under_trouble : whichever_write_or_allocation_fails,
            errand_world_begin, world_end, (void *)(uintptr_t)errand};
    }
    /* The heap of secrets keeps its first region, which is no leak of the test that comes first. */
    if (sodium_init() < 0) {
        return 1;
    }
    memory_release(mls_guarded_memory(), memory_allocate(mls_guarded_memory(), 1));
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    failed += test_store_timed_chat();
    failed += test_store_timed_trouble() + test_store_timed_limits() + test_store_timed_secrets();
    failed += test_store_timed_keys();
    failed += test_store_timed_client();
    failed += test_store_timed_meanwhile();
    failed += test_store_timed_order();
    failed += test_store_timed_transfers() + test_store_timed_costs();
    return failed + test_store_timed_news() + test_store_timed_calls() + test_store_timed_lists() +
           test_store_timed_disk() + test_store_timed_archive() + test_store_timed_recovery();
}
