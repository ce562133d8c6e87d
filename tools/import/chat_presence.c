#include "tools/import/chat_presence.h"

#include "tools/import/input.h"

enum state {
    STATE_NO_LINE, /* 0, as json_integer_value gives for a missing entry */
    STATE_MEMBER,
    STATE_UNDECIDED,
    STATE_QUOTED, /* not a member, unless the operator says so */
    STATE_OUT,
    STATE_JOINED, /* certainly, but has no line yet */
};

static enum state state_of(const json_t *entry)
{
    return (enum state)json_integer_value(entry);
}

static bool is_outsider(enum state state)
{
    return state == STATE_QUOTED || state == STATE_OUT;
}

static bool has_line(enum state state)
{
    return state != STATE_NO_LINE && state != STATE_JOINED;
}

static enum state state_after(enum state state, enum chat_presence presence)
{
    switch (presence) {
    case PRESENCE_WRITES:
        return STATE_MEMBER;
    case PRESENCE_UNCERTAIN:
        return has_line(state) ? state : STATE_QUOTED;
    case PRESENCE_MAY_WRITE:
        return state == STATE_MEMBER || state == STATE_JOINED ? STATE_MEMBER : STATE_UNDECIDED;
    case PRESENCE_MAY_RETURN:
        return is_outsider(state) ? STATE_UNDECIDED : state;
    case PRESENCE_DOUBTED:
        if (!has_line(state)) {
            return STATE_NO_LINE;
        }
        return state == STATE_MEMBER ? STATE_UNDECIDED : state;
    case PRESENCE_LEAVES:
        return has_line(state) ? STATE_OUT : STATE_NO_LINE;
    case PRESENCE_RETURNS:
        break;
    }
    return has_line(state) ? STATE_MEMBER : STATE_JOINED;
}

bool chat_presence_note(struct chat_reading *reading, const char *conversation, const char *user,
                        enum chat_presence presence)
{
    json_t *users = json_child(reading->log->presence, conversation);
    const enum state before = state_of(json_object_get(users, user));
    const enum state state = state_after(before, presence);
    if (!users ||
        (state != before && json_object_set_new_nocheck(users, user, json_integer(state)) != 0)) {
        return chat_reading_fail(reading, "out of memory");
    }
    return true;
}

bool chat_presence_note_at(struct chat_reading *reading, const char *conversation, const char *user,
                           enum chat_presence presence, int64_t ts_ms)
{
    json_t *departures = json_child(reading->departures, conversation);
    const json_t *departure = json_object_get(departures, user); /* [time, file] */
    const json_int_t file = reading->file - reading->input->files;
    const bool is_past = departure && json_integer_value(json_array_get(departure, 0)) >= ts_ms;
    if (!chat_presence_note(reading, conversation, user, presence)) {
        return false;
    }
    if (is_past && json_integer_value(json_array_get(departure, 1)) != file) {
        return chat_presence_note(reading, conversation, user, PRESENCE_LEAVES);
    }
    if (presence == PRESENCE_LEAVES && !is_past &&
        json_object_set_new_nocheck(departures, user,
                                    json_pack("[I, I]", (json_int_t)ts_ms, file)) != 0) {
        return chat_reading_fail(reading, "out of memory");
    }
    return true;
}

/* --member brings back nobody who has left, because it may be meant for another chat. For the same
 * reason it admits a quoted sender only where the input is a single chat. */
static bool may_be_admitted(const struct chat_reading *reading, enum state state)
{
    return state == STATE_QUOTED ? json_object_size(reading->log->presence) == 1
                                 : state != STATE_OUT;
}

static bool choice_apply(struct chat_reading *reading, const char *user, bool is_member)
{
    const char *option = is_member ? "--member" : "--not-member";
    const char *conversation;
    json_t *users;
    bool is_found = false;
    if (!reading->log->format || strcmp(reading->log->format, "whatsapp") != 0) {
        return chat_reading_fail(reading, "%s applies only to WhatsApp exports", option);
    }
    json_object_foreach(reading->log->presence, conversation, users)
    {
        json_t *entry = json_object_get(users, user);
        if (has_line(state_of(entry)) &&
            (!is_member || may_be_admitted(reading, state_of(entry)))) {
            json_integer_set(entry, is_member ? STATE_MEMBER : STATE_OUT);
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
    json_object_foreach(reading->log->presence, conversation, users)
    {
        const char *user;
        const json_t *entry;
        json_object_foreach(users, user, entry)
        {
            if (state_of(entry) == STATE_UNDECIDED && membership->must_be_certain) {
                chat_reading_note(reading, "cannot tell whether '%s' is a member of '%s'", user,
                                  conversation);
                is_certain = false;
            }
            if (is_outsider(state_of(entry)) &&
                !chat_reading_outsider(reading, slice_of_text(conversation), slice_of_text(user))) {
                return false;
            }
        }
    }
    return is_certain ||
           chat_reading_fail(reading,
                             "their lines may be pasted (same minute, or times out of order): "
                             "pass --member NAME or --not-member NAME for each");
}

bool chat_presence_is_doubtful(const struct chat_log *log,
                               const struct chat_conversation *conversation, const char *user)
{
    const char *name =
        conversation->exported_name ? conversation->exported_name : conversation->name;
    const enum state state = state_of(json_object_get(json_object_get(log->presence, name), user));
    return state == STATE_UNDECIDED || state == STATE_QUOTED;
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
