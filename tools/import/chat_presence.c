#include "tools/import/chat_presence.h"

/* True: a member; false: none; JSON's null: undecided; NULL: the user has no line. */
static json_t *state_after(json_t *state, enum chat_presence presence)
{
    switch (presence) {
    case PRESENCE_WRITES:
        return json_true();
    case PRESENCE_UNCERTAIN:
        return state ? state : json_false();
    case PRESENCE_MAY_WRITE:
        return json_is_true(state) ? state : json_null();
    case PRESENCE_MAY_RETURN:
        return json_is_false(state) ? json_null() : state;
    case PRESENCE_LEAVES:
    case PRESENCE_RETURNS:
        break;
    }
    return state ? json_boolean(presence == PRESENCE_RETURNS) : NULL;
}

bool chat_presence_note(struct chat_reading *reading, const char *conversation, const char *user,
                        enum chat_presence presence)
{
    json_t *users = json_child(reading->presence, conversation);
    json_t *state = state_after(json_object_get(users, user), presence);
    if (!users || (state && json_object_set_nocheck(users, user, state) != 0)) {
        return chat_reading_fail(reading, "out of memory");
    }
    return true;
}

/* --member brings back nobody who has left: the user may be undecided in another chat. */
static bool choice_apply(struct chat_reading *reading, const char *user, bool is_member)
{
    const char *option = is_member ? "--member" : "--not-member";
    const char *conversation;
    json_t *users;
    bool is_found = false;
    if (!reading->log->format || strcmp(reading->log->format, "whatsapp") != 0) {
        return chat_reading_fail(reading, "%s applies only to WhatsApp exports", option);
    }
    json_object_foreach(reading->presence, conversation, users)
    {
        void *entry = json_object_iter_at(users, user);
        if (entry && !(is_member && json_is_false(json_object_iter_value(entry)))) {
            json_object_iter_set_new(users, entry, json_boolean(is_member));
            is_found = true;
        }
    }
    return is_found || chat_reading_fail(reading, "%s: '%s' is not a sender%s; check the name",
                                         option, user, is_member ? " who may be a member" : "");
}

static bool choices_apply(struct chat_reading *reading, char *const *users, bool is_member)
{
    for (size_t i = 0; users && users[i]; i++) {
        if (!choice_apply(reading, users[i], is_member)) {
            return false;
        }
    }
    return true;
}

bool chat_presence_settle(struct chat_reading *reading)
{
    const struct chat_membership *membership = &reading->options->membership;
    const char *conversation;
    json_t *users;
    bool is_certain = true;
    if (!choices_apply(reading, membership->others, false) ||
        !choices_apply(reading, membership->members, true)) {
        return false;
    }
    json_object_foreach(reading->presence, conversation, users)
    {
        const char *user;
        const json_t *is_member;
        json_object_foreach(users, user, is_member)
        {
            if (json_is_null(is_member) && membership->must_be_certain) {
                chat_reading_note(reading, "cannot tell whether '%s' is a member of '%s'", user,
                                  conversation);
                is_certain = false;
            }
            if (json_is_false(is_member) &&
                !chat_reading_outsider(reading, slice_of_text(conversation), slice_of_text(user))) {
                return false;
            }
        }
    }
    json_object_clear(reading->presence);
    return is_certain ||
           chat_reading_fail(reading,
                             "their lines may be pasted into a message of the same minute: "
                             "pass --member NAME or --not-member NAME for each");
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
