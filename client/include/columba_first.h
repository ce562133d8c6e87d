/*
 * columba_first: the structs, defaults and calls of the first release (commit b20b72c7), exactly.
 *
 * columba.h includes this file if COLUMBA_FIRST_API is defined. The functions that were added after
 * that release cannot be used then.
 */
#if defined(COLUMBA_FIRST_API) && !defined(COLUMBA_FIRST_H)
#define COLUMBA_FIRST_H

#include "columba.h"

/* The structs of the imports have grown at their ends, where zero means what they meant then. */
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"

struct columba_first_call {
    enum columba_consistency consistency;
    uint32_t timeout_ms;
};

struct columba_first_members_read {
    const char *conversation;
    const struct columba_id *after;
    uint32_t limit;
};

struct columba_first_history_read {
    const char *conversation;
    const struct columba_id *before;
    const struct columba_id *after;
    uint32_t limit;
    bool oldest_first;
};

struct columba_first_inbox_read {
    const char *user;
    const struct columba_id *after;
    uint32_t limit;
};

static inline struct columba_call columba_first_call_of(const struct columba_first_call *old)
{
    struct columba_call now;
    __builtin_memset(&now, 0, sizeof(now));
    if (old) {
        now.consistency = old->consistency;
        now.timeout_ms = old->timeout_ms;
    }
    return now;
}

static inline struct columba_future *columba_first_members(
    struct columba_client *client, const struct columba_first_members_read *old,
    const struct columba_first_call *old_call)
{
    const struct columba_call call = columba_first_call_of(old_call);
    struct columba_members_read now;
    __builtin_memset(&now, 0, sizeof(now));
    if (old) {
        now.conversation = old->conversation;
        now.after = old->after;
        now.limit = old->limit;
    }
    return columba_members(client, &now, &call);
}

static inline struct columba_future *columba_first_history(
    struct columba_client *client, const struct columba_first_history_read *old,
    const struct columba_first_call *old_call)
{
    const struct columba_call call = columba_first_call_of(old_call);
    struct columba_history_read now;
    __builtin_memset(&now, 0, sizeof(now));
    if (old) {
        now.conversation = old->conversation;
        now.before = old->before;
        now.after = old->after;
        now.limit = old->limit;
        now.oldest_first = old->oldest_first;
    }
    return columba_history(client, &now, &call);
}

static inline struct columba_future *columba_first_inbox(struct columba_client *client,
                                                         const struct columba_first_inbox_read *old,
                                                         const struct columba_first_call *old_call)
{
    const struct columba_call call = columba_first_call_of(old_call);
    struct columba_inbox_read now;
    __builtin_memset(&now, 0, sizeof(now));
    now.by_id = true;
    if (old) {
        now.user = old->user;
        now.after = old->after;
        now.limit = old->limit;
    }
    return columba_compat_inbox(client, &now, &call);
}

static inline void columba_first_client_destroy(struct columba_client *client)
{
    columba_client_drop_callbacks(client);
    columba_client_destroy(client);
}

/* The calls of which only `call` differs. */
#define COLUMBA_FIRST_FORWARD(name, target, parameters, arguments)                                 \
    static inline struct columba_future *columba_first_##name parameters                           \
    {                                                                                              \
        const struct columba_call call = columba_first_call_of(old);                               \
        return target arguments;                                                                   \
    }

/* clang-format off */
COLUMBA_FIRST_FORWARD(connect, columba_connect,
    (struct columba_client *client, const struct columba_first_call *old),
    (client, &call))
COLUMBA_FIRST_FORWARD(ping, columba_ping,
    (struct columba_client *client, const char *node, const struct columba_first_call *old),
    (client, node, &call))
COLUMBA_FIRST_FORWARD(send, columba_compat_send,
    (struct columba_client *client, const struct columba_send *message,
     const struct columba_first_call *old),
    (client, message, &call))
COLUMBA_FIRST_FORWARD(create, columba_compat_create,
    (struct columba_client *client, const struct columba_conversation_create *create,
     const struct columba_first_call *old),
    (client, create, &call))
COLUMBA_FIRST_FORWARD(conversation_get, columba_conversation_get,
    (struct columba_client *client, const char *name, const struct columba_first_call *old),
    (client, name, &call))
COLUMBA_FIRST_FORWARD(mark_read, columba_mark_read,
    (struct columba_client *client, const char *user, const char *conversation,
     const struct columba_id *up_to, const struct columba_first_call *old),
    (client, user, conversation, up_to, &call))
COLUMBA_FIRST_FORWARD(history_import, columba_history_import,
    (struct columba_client *client, const char *conversation,
     const struct columba_import_message *messages, size_t count,
     const struct columba_first_call *old),
    (client, conversation, messages, count, &call))
COLUMBA_FIRST_FORWARD(inbox_import, columba_inbox_import,
    (struct columba_client *client, const struct columba_import_inbox *rows, size_t count,
     const struct columba_first_call *old),
    (client, rows, count, &call))
COLUMBA_FIRST_FORWARD(admin, columba_admin,
    (struct columba_client *client, const char *node, const char *command,
     const char *const *words, size_t word_count, const struct columba_first_call *old),
    (client, node, command, words, word_count, &call))
/* clang-format on */
#undef COLUMBA_FIRST_FORWARD

#define columba_call columba_first_call
#define columba_members_read columba_first_members_read
#define columba_history_read columba_first_history_read
#define columba_inbox_read columba_first_inbox_read

#define columba_admin columba_first_admin
#define columba_client_destroy columba_first_client_destroy
#define columba_connect columba_first_connect
#define columba_conversation_get columba_first_conversation_get
#define columba_history columba_first_history
#define columba_history_import columba_first_history_import
#define columba_inbox columba_first_inbox
#define columba_inbox_import columba_first_inbox_import
#define columba_mark_read columba_first_mark_read
#define columba_members columba_first_members
#define columba_ping columba_first_ping
/* With arguments, because these names are also those of structs. */
#define columba_conversation_create(...) columba_first_create(__VA_ARGS__)
#define columba_send(...) columba_first_send(__VA_ARGS__)

#endif
