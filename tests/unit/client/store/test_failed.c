/*
 * What a user does to a plain message before and after it fails, against a model. A story begins
 * with the message on its way, and has a letter for each step:
 *
 *   e edit   r react   d delete   h hide   t retry   c cancel   o reopen   . come to rest
 *   G  the conversation becomes encrypted: it is given up     F  the nodes refuse it
 *   A  it has arrived, and nobody is told                     N  the nodes refuse changes
 *   T  what has arrived is told                               n  they refuse the next change
 *   P  they put changes off until the next rest               ,  wait until something has failed
 *
 * Stories that are given as arguments are told instead of the usual ones.
 */
#include "tests/unit/client/support/secrecy_world.h"

static struct model {
    uint64_t number;
    char text[16]; /* the last that was accepted */
    unsigned edits;
    bool is_encrypted, is_deleted, is_hidden, is_cancelled;
    bool must_not_leave; /* it was hidden before it failed */
    bool is_unsure;      /* some changes were cancelled */
} model;

static _Atomic enum columba_error send_outcome, change_outcome;
static _Atomic bool does_arrive, is_next_change_refused;
static _Atomic unsigned send_count;

static bool is_alices(const struct id *message)
{
    const struct id user = id_of_name(ID_USER, slice_of_text("alice"));
    return message_id_is_of_sender(message, &user);
}

static bool node_answers(struct fake_node *whose, const struct message *request,
                         struct message *answer)
{
    const struct message_send *send = &request->send;
    enum columba_error error = request->type == MESSAGE_CHANGE ? change_outcome : COLUMBA_OK;
    if (request->type == MESSAGE_CHANGE && is_next_change_refused) {
        is_next_change_refused = false;
        error = ERR_NOT_A_MEMBER;
    }
    if (request->type == MESSAGE_SEND && is_alices(&send->message)) {
        error = send_outcome;
        if (does_arrive) {
            fake_store(whose, &send->conversation, &send->message, send->content);
            does_arrive = false;
        }
        send_count++;
    }
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = error}};
    return error != COLUMBA_OK || group_answer(whose, request, answer);
}

/* Alice's messages that are neither deleted nor hidden. */
static unsigned node_shows(void)
{
    unsigned count = 0;
    pthread_mutex_lock(&node->lock);
    for (size_t i = 0; i < node->row_count; i++) {
        const struct fake_row *row = &node->rows[i];
        count += is_alices(&row->message) && row->deleted_sender[0] == '\0' &&
                 (model.must_not_leave || !id_equal(&row->message, &node->hidden));
    }
    pthread_mutex_unlock(&node->lock);
    return count;
}

/* NULL: it is not shown. */
static const struct columba_stored_message *own_shown(void)
{
    columba_list_update(alice.garden, NULL);
    for (size_t row = 0; row < columba_list_count(alice.garden); row++) {
        if (columba_list_message(alice.garden, row)->number == model.number) {
            return columba_list_message(alice.garden, row);
        }
    }
    return NULL;
}

static void holds(bool is_so, const char *rule)
{
    if (!is_so) {
        fail_msg("broken: %s; shown: %s", rule, shown(alice.garden));
    }
}

/* How much has failed then. */
static uint32_t comes_to_rest(void)
{
    struct columba_store_status status = {.queued = 1};
    if (change_outcome == ERR_OVERLOADED) {
        change_outcome = COLUMBA_OK;
    }
    for (const time_t begun = time(NULL); status.queued > 0;) {
        holds(time(NULL) < begun + 30, "it comes to rest");
        columba_dispatch(alice.client, 2);
        columba_store_status_get(alice.store, &status);
    }
    return status.failed;
}

static void encrypts(void)
{
    bob_says("secret");
    alice_comes_to_see("secret|");
    ENDS(columba_ping(alice.client, NULL, NULL), OK);
    pthread_mutex_lock(&node->lock);
    node->heard_bytes = 0;
    pthread_mutex_unlock(&node->lock);
    model.is_encrypted = true;
    send_outcome = COLUMBA_OK;
}

static void fails(void)
{
    struct columba_store_status status = {.queued = 1};
    for (const time_t begun = time(NULL); status.failed == 0 && status.queued > 0;) {
        holds(time(NULL) < begun + 30, "it fails");
        columba_dispatch(alice.client, 2);
        columba_store_status_get(alice.store, &status);
    }
}

static void puts_changes_off(void)
{
    change_outcome = ERR_OVERLOADED;
}

static void refuses_next_change(void)
{
    is_next_change_refused = true;
}

static void tells(void)
{
    pthread_mutex_lock(&node->lock);
    const struct fake_row *row = &node->rows[1];
    if (!id_equal(&row->message, &node->hidden)) {
        group_tell(HAPPENED_MESSAGE, &row->conversation, &row->message, &row->message);
    }
    pthread_mutex_unlock(&node->lock);
    bob_says("told");
    alice_comes_to_see("told|");
    holds(!model.is_hidden || own_shown() != NULL || strstr(shown(alice.garden), "heron") == NULL,
          "what was hidden does not come back");
}

static void refuses(void)
{
    send_outcome = ERR_NOT_A_MEMBER;
    fails();
    send_outcome = COLUMBA_OK;
}

static void edits(void)
{
    char text[sizeof(model.text)];
    snprintf(text, sizeof(text), "heron%u", ++model.edits);
    if (columba_store_edit(alice.store, model.number, text, strlen(text)) == COLUMBA_ERROR_OK) {
        strcpy(model.text, text);
    }
}

static void reacts(void)
{
    (void)columba_store_react(alice.store, model.number, "heron");
}

static void deletes(void)
{
    model.is_deleted |= columba_store_delete(alice.store, model.number, false) == COLUMBA_ERROR_OK;
}

static void hides(void)
{
    if (columba_store_delete(alice.store, model.number, true) == COLUMBA_ERROR_OK) {
        model.is_hidden = true;
        model.must_not_leave |= send_outcome != COLUMBA_OK;
    }
}

static void retries(void)
{
    (void)columba_store_retry(alice.store, model.number);
}

static void cancels(void)
{
    if (columba_store_cancel(alice.store, model.number) == COLUMBA_ERROR_OK) {
        model.is_cancelled = own_shown() == NULL;
        model.is_unsure = true;
        model.is_deleted = model.is_hidden = model.must_not_leave = false;
    }
}

static void rests(void)
{
    comes_to_rest();
}

static void (*const steps[128])(void) = {['e'] = edits,
                                         ['r'] = reacts,
                                         ['d'] = deletes,
                                         ['h'] = hides,
                                         ['t'] = retries,
                                         ['c'] = cancels,
                                         ['o'] = alice_begins_anew,
                                         ['.'] = rests,
                                         ['G'] = encrypts,
                                         ['F'] = refuses,
                                         [','] = fails,
                                         ['P'] = puts_changes_off,
                                         ['n'] = refuses_next_change,
                                         ['T'] = tells};

static void screen_check(void)
{
    const struct columba_stored_message *own = own_shown();
    if (model.is_deleted || model.is_hidden || model.is_cancelled) {
        holds(own == NULL || own->message.is_deleted || own->change == COLUMBA_MESSAGE_FAILED ||
                  own->failure != COLUMBA_ERROR_OK,
              "what was removed is shown only with a refusal");
    } else {
        holds(own != NULL, "nothing is lost");
    }
}

/* The nodes are well again, and the user retries what is left. */
static void end_check(bool has_arrived)
{
    change_outcome = COLUMBA_OK;
    retries();
    const uint32_t failed = comes_to_rest();
    if (model.is_encrypted) {
        bob_says("end");
    } else {
        bob_says_plainly("end");
    }
    alice_comes_to_see("end|");
    screen_check();
    if (model.is_deleted || model.is_hidden || model.is_cancelled) {
        holds(node_shows() <= (has_arrived && !model.is_deleted), "what was removed is nowhere");
    } else if (!model.is_unsure && !(has_arrived && failed > 0)) {
        holds(strcmp(own_shown()->message.body, model.text) == 0, "the last edit wins");
    }
    cancels();
    holds(comes_to_rest() == 0, "what has failed can be got rid of");
    holds(!model.is_encrypted || !was_heard("heron"), "nothing leaves in the clear");
}

static void story_tell(void **state)
{
    const char *story = *state;
    const bool has_arrived = strchr(story, 'A') != NULL;
    bob_says_plainly("hello");
    alice_sees("hello|");
    send_count = 0;
    is_next_change_refused = false;
    does_arrive = has_arrived;
    send_outcome = ERR_OVERLOADED;
    change_outcome = strchr(story, 'N') != NULL ? ERR_NOT_A_MEMBER : COLUMBA_OK;
    node->script = node_answers;
    model = (struct model){.number = alice_says("heron"), .text = "heron"};
    for (unsigned turn = 0; send_count == 0; turn++) {
        assert_true(turn < 100000);
        columba_dispatch(alice.client, 2);
    }
    for (story += strspn(story, "AN"); *story != '\0'; story++) {
        steps[(size_t)*story]();
        screen_check();
    }
    comes_to_rest();
    screen_check();
    end_check(has_arrived);
}

static int story_run(const char *story)
{
    const struct CMUnitTest tests[] = {
        {story, story_tell, begin_leaving_plain, end_both, (void *)story}};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* One step before it is given up and one after. Reopening spares the sender's pause. */
static int pairs_run(void)
{
    int failed = 0;
    for (const char *before = "edh"; *before != '\0'; before++) {
        for (const char *after = "edt"; *after != '\0'; after++) {
            failed += story_run((const char[]){*before, 'G', 'o', '.', *after, '\0'});
        }
    }
    return failed;
}

static int usual_run(void)
{
    static const char *const stories[] = {
        "eFe",     /* an edit that has failed with it does not undo a later one */
        "Ft.nee",  /* nor a refused one that which waited behind it */
        "dFt",     /* what is deleted is not sent anew */
        "NdG.t",   /* … though the nodes refuse that */
        "hFt",     /* nor what is hidden */
        "PhFt",    /* … while the hiding waits */
        "PhG,e",   /* … or by an edit */
        "NdFh",    /* what cannot be deleted can be hidden */
        "AG.d",    /* what had arrived is deleted at the nodes */
        "AG.hT",   /* or hidden there */
        "AhG.T",   /* … also on its way */
        "ANhG.T",  /* and if they refuse, that is shown */
        "APhGo,d", /* a deletion behind a hiding that is on its way is not lost */
    };
    int failed = pairs_run();
    for (size_t i = 0; i < sizeof(stories) / sizeof(stories[0]); i++) {
        failed += story_run(stories[i]);
    }
    return failed;
}

int main(int argc, char **argv)
{
    int failed = argc > 1 ? 0 : usual_run();
    for (int i = 1; i < argc; i++) {
        failed += story_run(argv[i]);
    }
    return failed > 0;
}
