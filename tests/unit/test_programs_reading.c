/*
 * Part of test_programs: all that is shown of messages, events, inboxes and rows.
 */
#include "commands_world.h"

#include "client/tools/columba_commands.h"

/* An inbox has an entry for each message of the node, the newest first. */
static bool previews_tell(struct fake_node *fake, const struct message *request,
                          struct message *answer)
{
    static struct message_inbox_row rows[8];
    static struct message_history_row previews[COUNT_OF(rows)];
    const uint32_t count = (uint32_t)fake->row_count;
    for (uint32_t i = 0; i < count; i++) {
        const struct fake_row *row = &fake->rows[count - 1 - i];
        previews[i] = fake_history_row(row);
        rows[i] = (struct message_inbox_row){row->conversation, row->message, .has_unread = true};
    }
    *answer =
        (struct message){.type = MESSAGE_INBOX, .inbox = {rows, count, false, previews, count}};
    return request->type == MESSAGE_INBOX_READ;
}

/* Whoever runs the nodes may have written it. */
static void who_has_a_key_is_told_what_was_not_sealed_wherever_it_is_shown(void **state)
{
    (void)state;
    static const char *const commands[] = {"history garden", "sync alice", "inbox alice"};
    file_add("key", "%064d", 1);
    log_add("garden", "bob", 1, "open");
    log_add("garden", "bob", 2, "deleted");
    log_add("garden", "bob", 3, "damaged");
    ended(command("import log"), 0, "");
    ended(command("send --from bob --to garden --key-file key secret"), 0, "");
    LOCKED(strcpy(node->rows[1].deleted_sender, "bob"), node->rows[2].size = 1);
    for (size_t i = 0; i < 4; i++) {
        LOCKED(node->told[node->told_count++] = node->rows[i].message);
    }
    node->script = previews_tell;
    for (size_t i = 0; i < COUNT_OF(commands); i++) {
        ended(command("%s --key-file key", commands[i]), 0, " bob: [not sealed] open\n");
        ended(0, 0, " bob: secret\n");
        ended(0, 0, " bob: [deleted]\n");
        ended(0, 0, " : [what is stored does not parse as a message]\n");
        ended(command("%s", commands[i]), 0, " bob: open\n");
    }
}

int commands_reading_tests(void)
{
    const struct CMUnitTest tests[] = {
        COMMANDS_TEST(who_has_a_key_is_told_what_was_not_sealed_wherever_it_is_shown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
