/*
 * The arguments of a call, parsed by SQLite. A field has the same type in every method, so one
 * table checks them all before a method runs.
 */
#ifndef COLUMBA_CLIENT_BRIDGE_INPUT_H
#define COLUMBA_CLIENT_BRIDGE_INPUT_H

#include <sqlite3.h>

#include "base/arena.h"
#include "client/include/columba.h"

/* All zero when the field is absent. */
struct input_field {
    bool is_set;
    union {
        struct {
            const char **names;
            size_t count;
        };
        const char *text;
        const struct columba_attribute *attributes;
        const struct input_push *push;
        bool flag;
        uint32_t u32;
        uint64_t u64;
        struct columba_id id;
    };
};

/* What the push relay sends to APNs and FCM. Both ids are set. */
struct input_push {
    struct input_field conversation;
    struct input_field message;
    struct input_field badge;
    struct input_field badge_ms;
};

/* X(member, JSON key, type) */
#define INPUT_FIELDS(X)                                                                            \
    X(accepted, "accepted", FLAG)                                                                  \
    X(allow_moderation, "allowModeration", FLAG)                                                   \
    X(allow_plain, "allowPlain", FLAG)                                                             \
    X(allowed, "allowed", FLAG)                                                                    \
    X(archived, "archived", FLAG)                                                                  \
    X(around, "around", U64)                                                                       \
    X(around_id, "aroundId", ID)                                                                   \
    X(authorization, "authorization", TEXT)                                                        \
    X(avatar, "avatar", TEXT)                                                                      \
    X(blocked, "blocked", FLAG)                                                                    \
    X(ca_file, "caFile", TEXT)                                                                     \
    X(call, "call", U32)                                                                           \
    X(contacts, "contacts", TEXT)                                                                  \
    X(conversation, "conversation", TEXT)                                                          \
    X(device, "device", TEXT)                                                                      \
    X(digits, "digits", TEXT)                                                                      \
    X(draft, "draft", TEXT)                                                                        \
    X(encryption, "encryption", TEXT)                                                              \
    X(endpoint, "endpoint", TEXT)                                                                  \
    X(evidence, "evidence", TEXT)                                                                  \
    X(fields, "fields", ATTRIBUTES)                                                                \
    X(folder, "folder", TEXT)                                                                      \
    X(for_me, "forMe", FLAG)                                                                       \
    X(hide_presence, "hidePresence", FLAG)                                                         \
    X(history, "history", TEXT)                                                                    \
    X(id, "id", ID)                                                                                \
    X(identity, "identity", TEXT)                                                                  \
    X(keyspace, "keyspace", TEXT)                                                                  \
    X(kind, "kind", TEXT)                                                                          \
    X(limit, "limit", U32)                                                                         \
    X(marked_unread, "markedUnread", FLAG)                                                         \
    X(may_add, "mayAdd", TEXT)                                                                     \
    X(may_send, "maySend", TEXT)                                                                   \
    X(media_url, "mediaUrl", TEXT)                                                                 \
    X(members, "members", NAMES)                                                                   \
    X(mentions, "mentions", NAMES)                                                                 \
    X(mentions_everyone, "mentionsEveryone", FLAG)                                                 \
    X(message_type, "messageType", U32)                                                            \
    X(muted_until_ms, "mutedUntilMs", U64)                                                         \
    X(name, "name", TEXT)                                                                          \
    X(number, "number", U64)                                                                       \
    X(passphrase, "passphrase", TEXT)                                                              \
    X(path, "path", TEXT)                                                                          \
    X(pinned, "pinned", FLAG)                                                                      \
    X(plain_files, "plainFiles", FLAG)                                                             \
    X(progress, "progress", FLAG)                                                                  \
    X(push, "push", PUSH)                                                                          \
    X(reaction, "reaction", TEXT)                                                                  \
    X(read_only, "readOnly", FLAG)                                                                 \
    X(reason, "reason", TEXT)                                                                      \
    X(recovery_key, "recoveryKey", TEXT)                                                           \
    X(reply_to, "replyTo", U64)                                                                    \
    X(retention_seconds, "retentionSeconds", U32)                                                  \
    X(role, "role", TEXT)                                                                          \
    X(rule, "rule", TEXT)                                                                          \
    X(without_archive, "withoutArchive", FLAG)                                                     \
    X(with_story, "withStory", FLAG)                                                               \
    X(text, "text", TEXT)                                                                          \
    X(timeout_ms, "timeoutMs", U32)                                                                \
    X(title, "title", TEXT)                                                                        \
    X(to, "to", TEXT)                                                                              \
    X(to_user, "toUser", TEXT)                                                                     \
    X(token, "token", TEXT)                                                                        \
    X(trust_plain, "trustPlain", FLAG)                                                             \
    X(ttl_seconds, "ttlSeconds", U32)                                                              \
    X(type, "type", TEXT)                                                                          \
    X(up_to, "upTo", ID)                                                                           \
    X(url, "url", TEXT)                                                                            \
    X(user, "user", TEXT)                                                                          \
    X(users, "users", NAMES)                                                                       \
    X(watch, "watch", U32)

struct input {
    struct arena arena;
#define INPUT_MEMBER(member, key, type) struct input_field member;
    INPUT_FIELDS(INPUT_MEMBER)
#undef INPUT_MEMBER
};

void input_init(struct input *input);
/* Wipes the texts. */
void input_clear(struct input *input);
/* `parser` is any open database. Unknown keys are ignored. False: see out_error. */
bool input_parse(struct input *input, sqlite3 *parser, const char *json,
                 struct columba_error_info *out_error);
/* `keys` are separated by spaces. False: one is absent, and out_error names it. */
bool input_require(struct input *input, const char *keys, struct columba_error_info *out_error);

#endif
