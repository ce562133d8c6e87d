#include "tools/import/chat_presence.h"

bool chat_presence_note(struct chat_reading *reading, const char *conversation, const char *user,
                        enum chat_presence presence)
{
    json_t *users = json_child(reading->presence, conversation);
    const bool is_known = json_object_get(users, user) != NULL;
    const bool counts = presence == PRESENCE_WRITES || is_known != (presence == PRESENCE_UNCERTAIN);
    const bool is_member = presence == PRESENCE_WRITES || presence == PRESENCE_RETURNS;
    if (!users ||
        (counts && json_object_set_new_nocheck(users, user, json_boolean(is_member)) != 0)) {
        return chat_reading_fail(reading, "out of memory");
    }
    return true;
}

bool chat_presence_settle(struct chat_reading *reading)
{
    const char *conversation;
    json_t *users;
    json_object_foreach(reading->presence, conversation, users)
    {
        const char *user;
        const json_t *is_member;
        json_object_foreach(users, user, is_member)
        {
            if (json_is_false(is_member) &&
                !chat_reading_outsider(reading, slice_of_text(conversation), slice_of_text(user))) {
                return false;
            }
        }
    }
    json_object_clear(reading->presence);
    return true;
}

bool chat_name_claim(struct chat_reading *reading, const char *conversation, const char *source)
{
    const char *earlier = json_string_value(json_object_get(reading->claims, conversation));
    if (earlier && strcmp(earlier, source) != 0 && !reading->options->conversation) {
        return chat_reading_fail(reading,
                                 "another file is also named after '%s', and may be other people's "
                                 "chat: import each with its own --conversation NAME",
                                 conversation);
    }
    return json_object_set_new_nocheck(reading->claims, conversation,
                                       json_string_nocheck(source)) == 0 ||
           chat_reading_fail(reading, "out of memory");
}

bool chat_name_claim_for_file(struct chat_reading *reading, const char *conversation)
{
    return reading->options->conversation ||
           (chat_name_claim(reading, conversation, reading->file->path) &&
            chat_reading_guessed_name(reading, slice_of_text(conversation)));
}
