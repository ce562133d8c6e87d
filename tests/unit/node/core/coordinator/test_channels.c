/*
 * A channel with more messages than its log keeps ids of. Three cores; what the inbox says is read
 * in what they said.
 */
#include "tests/unit/support/rows.h"

#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/content.h"
#include "tests/golden/stage.h"

static struct stage *stage;
static FILE *transcript;
static char *said;
static size_t said_bytes;
static size_t heard_bytes; /* of them, before what is listened to */
static struct id ann, ben, news;

static int open_stage(void **state)
{
    (void)state;
    transcript = open_memstream(&said, &said_bytes);
    stage = stage_create(transcript, &(struct stage_limits){.group_max = 1});
    ann = id_of_name(ID_USER, slice_of_text("ann"));
    ben = id_of_name(ID_USER, slice_of_text("ben"));
    news = id_of_name(ID_CONVERSATION, slice_of_text("news"));
    const struct message_member members[] = {{.name = slice_of_text("ann")},
                                             {.name = slice_of_text("ben")}};
    struct message create = {.type = MESSAGE_CONVERSATION_CREATE};
    create.conversation_create.name = slice_of_text("news");
    create.conversation_create.members = members;
    create.conversation_create.member_count = 2;
    stage_ask(stage, 0, &create);
    return 0;
}

static int close_stage(void **state)
{
    (void)state;
    stage_destroy(stage);
    fclose(transcript);
    free(said);
    return 0;
}

static struct id ann_sends(struct slice mentions)
{
    uint8_t buffer[128];
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .created_at_ms = stage_unix_ms(stage),
                                    .sender = slice_of_text("ann"),
                                    .body = slice_of_text("hear, hear"),
                                    .mentions = mentions};
    content_encode(&content, buffer);
    struct message send = {.type = MESSAGE_SEND};
    send.send = (struct message_send){.conversation = news,
                                      .message = stage_message_id(stage, &ann),
                                      .content = slice_of(buffer, content_size(&content)),
                                      .consistency = CONSISTENCY_QUORUM};
    stage_ask(stage, 0, &send);
    return send.send.message;
}

static void ann_deletes(const struct id *message)
{
    struct message change = {.type = MESSAGE_CHANGE};
    change.change = (struct message_change){.conversation = news,
                                            .message = *message,
                                            .change = stage_message_id(stage, &ann),
                                            .kind = CHANGE_DELETION,
                                            .actor = slice_of_text("ann"),
                                            .consistency = CONSISTENCY_QUORUM};
    stage_ask(stage, 0, &change);
}

static bool inbox_says(const struct id *user, const char *text)
{
    fflush(transcript);
    heard_bytes = said_bytes;
    const struct message read = {.type = MESSAGE_INBOX_READ,
                                 .inbox_read = {.user = *user, .consistency = CONSISTENCY_QUORUM}};
    stage_ask(stage, 0, &read);
    fflush(transcript);
    return strstr(said + heard_bytes, text) != NULL;
}

static bool inbox_of_ben_says(const char *text)
{
    return inbox_says(&ben, text);
}

static void cid_moves(uint32_t kind)
{
    const struct message_member cid = {.name = slice_of_text("cid")};
    struct message change = {.type = MESSAGE_MEMBERS_CHANGE};
    change.members_change = (struct message_members_change){.conversation = news,
                                                            .kind = kind,
                                                            .members = &cid,
                                                            .member_count = 1,
                                                            .consistency = CONSISTENCY_QUORUM};
    stage_ask(stage, 0, &change);
}

static void who_leaves_keeps_as_unread_what_came_while_they_were_there(void **state)
{
    (void)state;
    const struct id cid = id_of_name(ID_USER, slice_of_text("cid"));
    const uint64_t while_ms = 3 * CLOCK_WRONG_MS; /* from where on ids tell who was there */
    ann_sends(slice_of(NULL, 0));
    stage_wait(stage, while_ms);
    cid_moves(ACT_ADD);
    stage_wait(stage, while_ms);
    ann_sends(slice_of(NULL, 0));
    ann_sends(slice_of(NULL, 0));
    stage_wait(stage, while_ms);
    cid_moves(ACT_REMOVE);
    stage_wait(stage, while_ms);
    ann_sends(slice_of(NULL, 0));
    assert_true(inbox_says(&cid, "unread 2 left"));
}

/* Whatever the node that sees to it lacks memory for: it is seen to again. */
static void who_leaves_keeps_it_though_memory_runs_out(void **state)
{
    (void)state;
    const struct id cid = id_of_name(ID_USER, slice_of_text("cid"));
    bool has_failed = true;
    for (uint32_t blocks = 0; has_failed; blocks++) {
        cid_moves(ACT_ADD);
        ann_sends(slice_of(NULL, 0));
        stage_memory_fails(stage, 0, blocks);
        cid_moves(ACT_REMOVE);
        has_failed = stage_memory_has_failed(stage, 0);
        cid_moves(ACT_REMOVE); /* who was told of a failure asks again */
        stage_wait(stage, 20000);
        assert_true(inbox_says(&cid, "unread 1 left"));
        close_stage(state);
        open_stage(state);
    }
}

static void a_mention_counts_however_much_was_said_since(void **state)
{
    (void)state;
    struct id message = ann_sends(slice_of(ben.bytes, ID_BYTES));
    assert_true(inbox_of_ben_says("unread 1 mentions 1"));
    for (uint32_t i = 0; i <= RECENT_IDS_MAX; i++) {
        ann_sends(slice_of(NULL, 0));
    }
    assert_true(inbox_of_ben_says("unread 1000 mentions 1"));
    ann_deletes(&message);
    assert_true(inbox_of_ben_says("unread 1000"));
    assert_false(inbox_of_ben_says("mentions"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(who_leaves_keeps_as_unread_what_came_while_they_were_there,
                                        open_stage, close_stage),
        cmocka_unit_test_setup_teardown(who_leaves_keeps_it_though_memory_runs_out, open_stage,
                                        close_stage),
        cmocka_unit_test_setup_teardown(a_mention_counts_however_much_was_said_since, open_stage,
                                        close_stage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
