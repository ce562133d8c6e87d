/*
 * columba_compat: source code written for the first release (commit b20b72c7).
 *
 * columba.h includes this file; new programs need nothing from it. Most programs of that release
 * compile as they are. Where the two releases give the same source text different meanings, the
 * later one holds unless the program is compiled with -DCOLUMBA_FIRST_API. The differences are
 * listed in docs/reference/library/compatibility.md.
 */
#ifndef COLUMBA_COMPAT_H
#define COLUMBA_COMPAT_H

#include "columba.h"

#if defined(__GNUC__)

/* As then, a struct has the name of a function, which g++ -Wshadow reports. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wshadow"
#pragma GCC diagnostic ignored "-Wpedantic"
#ifdef __cplusplus
#pragma GCC diagnostic ignored "-Wzero-as-null-pointer-constant"
#endif

struct columba_send {
    const char *from;
    const char *to;
    const void *body;
    size_t body_bytes;
    uint8_t type;
    const char *media_url;
    const struct columba_id *message;
    uint64_t created_at_ms;
};

struct columba_conversation_create {
    const char *name;
    const char *const *members;
    size_t member_count;
    enum columba_kind kind;
    uint64_t created_at_ms;
};

static inline struct columba_future *columba_compat_send(struct columba_client *client,
                                                         const struct columba_send *old,
                                                         const struct columba_call *call)
{
    struct columba_message_send now;
    struct columba_id id;
    if (!old) {
        return columba_send(client, NULL, call);
    }
    /* These programs may read the id as soon as the call returns, before any node was reached. */
    id = old->message ? *old->message : columba_message_id_next(client, old->from);
    __builtin_memset(&now, 0, sizeof(now));
    now.from = old->from;
    now.to = old->to;
    now.body = old->body;
    now.body_bytes = old->body_bytes;
    now.type = old->type;
    now.media_url = old->media_url;
    now.message = &id;
    now.created_at_ms = old->created_at_ms;
    return columba_send(client, &now, call);
}

static inline struct columba_future *columba_compat_create(
    struct columba_client *client, const struct columba_conversation_create *old,
    const struct columba_call *call)
{
    struct columba_conversation_new now;
    if (!old) {
        return columba_conversation_create(client, NULL, call);
    }
    __builtin_memset(&now, 0, sizeof(now));
    now.name = old->name;
    now.members = old->members;
    now.member_count = old->member_count;
    now.kind = old->kind;
    now.created_at_ms = old->created_at_ms;
    return columba_conversation_create(client, &now, call);
}

/* These programs set `after` without `size`, and a size of 0 ends before it. */
static inline struct columba_future *columba_compat_inbox(struct columba_client *client,
                                                          const struct columba_inbox_read *given,
                                                          const struct columba_call *call)
{
    struct columba_inbox_read sized;
    if (!given || given->size != 0) {
        return columba_inbox(client, given, call);
    }
    sized = *given;
    sized.size = sizeof(sized);
    return columba_inbox(client, &sized, call);
}

#ifndef COLUMBA_FIRST_API

#undef columba_inbox
#define columba_inbox columba_compat_inbox

#ifdef COLUMBA_EXPLICIT_SIZES
#define columba_sized_send columba_send
#define columba_sized_conversation_create columba_conversation_create
#endif
#undef columba_send
#undef columba_conversation_create

/* The type of the second argument chooses the function. The macros are variadic because a compound
 * literal contains commas. */
#ifndef __cplusplus

#define columba_send(client, ...)                                                                  \
    (__extension__ _Generic(__builtin_choose_expr(1, __VA_ARGS__),                                 \
         struct columba_send *: columba_compat_send,                                               \
         const struct columba_send *: columba_compat_send,                                         \
         default: columba_sized_send))(client, __VA_ARGS__)
#define columba_conversation_create(client, ...)                                                   \
    (__extension__ _Generic(__builtin_choose_expr(1, __VA_ARGS__),                                 \
         struct columba_conversation_create *: columba_compat_create,                              \
         const struct columba_conversation_create *: columba_compat_create,                        \
         default: columba_sized_conversation_create))(client, __VA_ARGS__)

#else

/* Templates, so that a null pointer chooses the other overload. */
extern "C++" {
template <class Client>
static inline columba_future *columba_compat_call(Client *client, const struct columba_send *old,
                                                  const columba_call *call)
{
    return columba_compat_send(client, old, call);
}
static inline columba_future *columba_compat_call(columba_client *client,
                                                  const columba_message_send *now,
                                                  const columba_call *call)
{
    return columba_sized_send(client, now, call);
}
template <class Client>
static inline columba_future *columba_compat_make(Client *client,
                                                  const struct columba_conversation_create *old,
                                                  const columba_call *call)
{
    return columba_compat_create(client, old, call);
}
static inline columba_future *columba_compat_make(columba_client *client,
                                                  const columba_conversation_new *now,
                                                  const columba_call *call)
{
    return columba_sized_conversation_create(client, now, call);
}
}
#define columba_send(...) columba_compat_call(__VA_ARGS__)
#define columba_conversation_create(...) columba_compat_make(__VA_ARGS__)

#endif
#endif

#pragma GCC diagnostic pop

#ifdef COLUMBA_FIRST_API
#include "columba_first.h"
#endif

#endif
#endif
