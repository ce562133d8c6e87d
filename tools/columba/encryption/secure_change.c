/*
 * secure edit USER CONVERSATION ID TEXT: {"change", "conversation", "from", "message"}
 * secure react USER CONVERSATION ID REACTION: the same
 * secure delete USER CONVERSATION ID [--for-me]: the same
 * secure clear USER CONVERSATION ID: {"conversation", "cleared_for": USER}
 */
#include <stdio.h>
#include <string.h>

#include "tools/columba/encryption/secure_device.h"

/* What all of them say: the message's id is the third word. */
static bool message_given(struct tool *tool, struct columba_id *out_message)
{
    return command_message_id(tool, "ID", tool->arguments[3], out_message);
}

static bool change_end(struct tool *tool, struct columba_future *changed)
{
    bool is_done = tool_wait(tool, changed, "changing a message in %s", tool->arguments[2]);
    struct columba_id change = columba_future_change(changed);
    char text[COLUMBA_ID_TEXT_BYTES];
    columba_id_to_text(&change, text);
    if (is_done && tool->is_json) {
        tool_print_json(tool, json_pack("{s:s, s:s, s:s, s:s}", "change", text, "conversation",
                                        tool->arguments[2], "from", tool->arguments[1], "message",
                                        tool->arguments[3]));
    } else if (is_done) {
        printf("%s\n", text);
    }
    columba_future_destroy(changed);
    return is_done;
}

bool secure_edit_run(struct tool *tool, struct columba_secure *secure, const char *media_url)
{
    struct columba_message_edit edit = {.conversation = tool->arguments[2],
                                        .media_url = media_url,
                                        .body = tool->arguments[4],
                                        .body_bytes = strlen(tool->arguments[4])};
    return message_given(tool, &edit.message) &&
           change_end(tool, columba_secure_edit(secure, &edit, NULL));
}

bool secure_react_run(struct tool *tool, struct columba_secure *secure)
{
    struct columba_message_react react = {.conversation = tool->arguments[2],
                                          .reaction = tool->arguments[4]};
    return message_given(tool, &react.message) &&
           change_end(tool, columba_secure_react(secure, &react, NULL));
}

bool secure_delete_run(struct tool *tool, struct columba_secure *secure, bool only_for_me)
{
    struct columba_message_delete deletion = {.conversation = tool->arguments[2],
                                              .only_for_me = only_for_me};
    return message_given(tool, &deletion.message) &&
           change_end(tool, columba_secure_delete(secure, &deletion, NULL));
}

bool secure_clear_run(struct tool *tool, struct columba_secure *secure)
{
    const char *name = tool->arguments[2];
    struct columba_id up_to;
    if (!message_given(tool, &up_to)) {
        return false;
    }
    struct columba_future *future = columba_secure_clear(secure, name, &up_to, NULL);
    const bool is_done = tool_wait(tool, future, "clearing %s", name);
    if (is_done && tool->is_json) {
        tool_print_json(
            tool, json_pack("{s:s, s:s}", "conversation", name, "cleared_for", tool->arguments[1]));
    }
    columba_future_destroy(future);
    return is_done;
}
