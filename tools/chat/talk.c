/*
 * Conversations as the screen calls them.
 */
#include <string.h>

#include "tools/chat/chat.h"

/* Of a direct one the store mostly knows the other's name; else its members tell. */
static bool is_direct(const struct talk *talk)
{
    static const char direct[] = "direct:";
    return strncmp(talk->name, direct, sizeof(direct) - 1) == 0;
}

struct talk *chat_talk(struct chat *chat, const struct columba_stored_conversation *stored)
{
    struct talk *talk = stored->name[0] ? screen_talk(chat->screen, stored->name) : NULL;
    if (talk && (!is_direct(talk) || strcmp(stored->title, stored->name) != 0)) {
        talk_set_title(talk, stored->title);
    }
    if (talk) {
        talk->is_group = !is_direct(talk);
        talk->may_moderate = stored->role > COLUMBA_ROLE_MEMBER;
        talk_set_added_by(talk, stored->added_by);
    }
    return talk;
}

void chat_know_members(struct talk *talk, const char *names)
{
    talk_set_members(talk, names);
    if (is_direct(talk) && !talk->title) {
        talk_set_title(talk, names);
    }
}
