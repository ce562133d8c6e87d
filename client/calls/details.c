#include "client/calls/details.h"

#include "base/assert.h"
#include "base/details.h"
#include "base/name.h"

_Static_assert(COLUMBA_AVATAR_MAX_BYTES == AVATAR_MAX_BYTES, "the nodes' limit");
_Static_assert(COLUMBA_FIELDS_MAX == FIELDS_MAX, "the nodes' limit");
_Static_assert(COLUMBA_FIELDS_MAX_BYTES == FIELDS_MAX_BYTES, "the nodes' limit");

static bool bytes_keep(struct columba_future *future, struct slice bytes, struct slice *out_kept)
{
    *out_kept = slice_of(call_copy(future, bytes), bytes.size);
    return out_kept->data != NULL;
}

bool call_title(struct columba_future *future, const char *what, const char *given,
                struct slice *out_title)
{
    const struct slice title = slice_of_text(given != NULL ? given : "");
    const char *problem = title_problem(title);
    if (problem != NULL) {
        future_refuse(future, title.size > NAME_MAX_BYTES ? ERR_TOO_LARGE : ERR_INVALID,
                      "the %s %s", what, problem);
        return false;
    }
    return bytes_keep(future, title, out_title);
}

bool call_avatar(struct columba_future *future, const char *given, struct slice *out_avatar)
{
    const struct slice avatar = slice_of_text(given != NULL ? given : "");
    const char *problem = avatar_problem(avatar);
    if (problem != NULL) {
        future_refuse(future, avatar.size > AVATAR_MAX_BYTES ? ERR_TOO_LARGE : ERR_INVALID, "%s",
                      problem);
        return false;
    }
    return bytes_keep(future, avatar, out_avatar);
}

bool call_fields(struct columba_future *future, const struct columba_attribute *given,
                 struct slice *out_fields)
{
    uint8_t buffer[FIELDS_ENCODED_MAX_BYTES];
    struct writer fields = writer_of(buffer, sizeof(buffer));
    size_t bytes = 0;
    for (size_t i = 0; given != NULL && given[i].name != NULL; i++) {
        const struct slice name = slice_of_text(given[i].name);
        const struct slice value = slice_of_text(given[i].value != NULL ? given[i].value : "");
        bytes += name.size + value.size;
        if (i == FIELDS_MAX || bytes > FIELDS_MAX_BYTES) {
            future_refuse(future, ERR_TOO_LARGE,
                          "there may be at most %u fields, of %u bytes together", FIELDS_MAX,
                          FIELDS_MAX_BYTES);
            return false;
        }
        writer_bytes(&fields, slice_of(name.data, name.size + 1));
        writer_bytes(&fields, slice_of(value.data, value.size + 1));
    }
    COLUMBA_ASSERT(!fields.failed);
    const char *problem = fields_problem(writer_done(&fields));
    if (problem != NULL) {
        future_refuse(future, ERR_INVALID, "%s", problem);
        return false;
    }
    return bytes_keep(future, writer_done(&fields), out_fields);
}

const struct columba_attribute *call_fields_get(struct columba_future *future, struct slice fields)
{
    struct columba_attribute *list = call_allocate(future, FIELDS_MAX + 1, sizeof(*list));
    struct slice name;
    struct slice value;
    if (list == NULL || !bytes_keep(future, fields, &fields)) {
        return NULL;
    }
    size_t count = 0;
    for (; count < FIELDS_MAX && fields_next(&fields, &name, &value); count++) {
        list[count] = (struct columba_attribute){(const char *)name.data, (const char *)value.data};
    }
    list[count] = (struct columba_attribute){NULL, NULL};
    return list;
}

const char *const *call_names_get(struct columba_future *future, struct slice sized,
                                  size_t *out_count)
{
    size_t count = 0;
    for (struct reader ahead = reader_of(sized); reader_sized(&ahead).size > 0;) {
        count++;
    }
    const char **names = call_allocate(future, count + 1, sizeof(*names));
    struct reader reader = reader_of(sized);
    for (size_t i = 0; names != NULL && i < count; i++) {
        names[i] = call_copy(future, reader_sized(&reader));
        if (names[i] == NULL) {
            return NULL;
        }
    }
    *out_count = count;
    return names;
}

bool call_conversation_fill(struct columba_future *future, const struct message_conversation *found,
                            struct columba_conversation *out)
{
    name_cache_put(future->client, &found->conversation, found->name);
    *out = (struct columba_conversation){.id = id_out(&found->conversation),
                                         .kind = (enum columba_kind)found->kind,
                                         .created_at_ms = found->created_at_ms,
                                         .membership_version = found->membership_version,
                                         .is_channel = found->is_channel,
                                         .history = (enum columba_history_from)found->history,
                                         .may_send = (enum columba_who)found->may_send,
                                         .may_add = (enum columba_who)found->may_add,
                                         .retention_s = found->retention_s};
    out->name = call_copy(future, found->name);
    out->title = call_copy(future, found->title);
    out->avatar = found->avatar_digest.size > 0 ? "" : call_copy(future, found->avatar);
    out->fields = call_fields_get(future, found->fields);
    return !future->is_done;
}

_Static_assert((int)COLUMBA_ENCRYPTION_ENCRYPTED == (int)ENCRYPTION_END_TO_END, "the nodes' value");

bool call_encryption_check(struct columba_future *future, enum columba_encryption setting)
{
    if ((unsigned)setting > COLUMBA_ENCRYPTION_ENCRYPTED) {
        future_refuse(future, ERR_INVALID, "encryption must be plain or encrypted, not %d",
                      (int)setting);
        return false;
    }
    return true;
}

enum encryption call_encryption_default(struct columba_future *future, struct slice creator,
                                        const struct id *conversation, size_t members)
{
    list_for_each(link, &future->client->guards)
    {
        const struct text_guard *guard = container_of(link, struct text_guard, link);
        if (slice_equal(creator, slice_of_text(guard->user)) && members < guard->members_max &&
            (guard->policy == NULL || guard->policy->encrypts(guard->policy, conversation))) {
            return ENCRYPTION_END_TO_END;
        }
    }
    return ENCRYPTION_UNSET;
}

void call_encryption_note(struct columba_future *future, struct slice user,
                          const struct id *conversation, uint32_t setting)
{
    list_for_each(link, &future->client->guards)
    {
        struct text_policy *policy = container_of(link, struct text_guard, link)->policy;
        if (setting != ENCRYPTION_UNSET && policy != NULL &&
            slice_equal(user, slice_of_text(policy->user))) {
            policy->learn(policy, conversation, (enum encryption)setting);
        }
    }
}

enum columba_encryption columba_future_encryption(const struct columba_future *future, size_t index)
{
    const struct columba_conversation_list *list = columba_future_conversations(future);
    const size_t count = list != NULL ? list->count : columba_future_conversation(future) != NULL;
    const uint8_t setting = index < count ? future->encryptions[index] : ENCRYPTION_UNSET;
    return setting < ENCRYPTION_END_TO_END ? (enum columba_encryption)setting
                                           : COLUMBA_ENCRYPTION_ENCRYPTED;
}
