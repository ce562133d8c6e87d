#include "proto/request.h"

#include <stddef.h>
#include <xxhash.h>

#include "base/assert.h"
#include "proto/content.h"
#include "proto/encryption.h"
#include "proto/sharing.h"

#define REQUEST_REPEAT_ORDERED(field) REQUEST_REPEAT_ORDERED

#define X(name, member, answer, may, whom, class, repeat)                                          \
    _Static_assert(REQUEST_CLASS_##class == REQUEST_CLASS_READ ||                                  \
                       REQUEST_REPEAT_##repeat != REQUEST_REPEAT_READS,                            \
                   #name " writes: say what makes it safe to repeat");
CLIENT_REQUESTS(X)
#undef X

const struct request_kind *request_kind_of(uint32_t type)
{
    static const struct request_kind kinds[] = {
#define X(name, member, answer, may, whom, class, repeat)                                          \
    [MESSAGE_##name] = {MESSAGE_##name, MESSAGE_##answer, REQUEST_MAY_##may,                       \
                        REQUEST_CLASS_##class, REQUEST_REPEAT_##repeat},
        CLIENT_REQUESTS(X)
#undef X
    };
    return type < sizeof(kinds) / sizeof(kinds[0]) && kinds[type].type != 0 ? &kinds[type] : NULL;
}

/* ---- whose right it is ---- */

static const struct id nobody;

static struct id id_of_user(struct slice name, const struct id *beside)
{
    return name.size > 0 ? id_of_name_beside(beside, ID_USER, name) : nobody;
}

static struct id id_of_sender(struct slice encoded, const struct id *beside)
{
    struct content content;
    return content_decode(encoded, &content) == COLUMBA_OK ? id_of_user(content.sender, beside)
                                                           : nobody;
}

#define WHOM_ID(field) request->field
#define WHOM_NAME(field) id_of_user(request->field, user)
#define WHOM_CONTENT(field) id_of_sender(request->field, user)
#define WHOM_NOBODY ((void)request, nobody)

/* Names are those of the user's keyspace. Zero: it names nobody. */
static struct id whom_of(const struct message *message, const struct id *user)
{
    switch (message->type) {
#define X(name, member, answer, may, whom, class, repeat)                                          \
    case MESSAGE_##name: {                                                                         \
        const __typeof__(message->member) *request = &message->member;                             \
        return WHOM_##whom;                                                                        \
    }
        CLIENT_REQUESTS(X)
#undef X
    default:
        return nobody;
    }
}

bool request_may(const struct message *message, const struct id *user)
{
    const struct request_kind *kind = request_kind_of(message->type);
    if (kind == NULL) {
        return false;
    }
    const struct id whom = whom_of(message, user);
    switch (kind->may) {
    case REQUEST_MAY_ANYBODY:
        return true;
    case REQUEST_MAY_SENDER:
    case REQUEST_MAY_USER:
        return !id_is_zero(&whom) && id_equal(&whom, user);
    case REQUEST_MAY_MEMBER: /* whether the user is one, the request finds out */
        return id_is_zero(&whom) || id_equal(&whom, user);
    case REQUEST_MAY_SHARED:
        return kind->class == REQUEST_CLASS_READ ? sharing_may_read(&whom)
                                                 : sharing_may_write(&whom, user);
    case REQUEST_MAY_SERVICE:
        break;
    }
    return false;
}

/* ---- the order of calls ---- */

/* IF_##repeat(code): the code for an ORDERED request, which FIELD_##repeat gives its field. */
#define IF_READS(code)
#define IF_ID(code)
#define IF_RISES(code)
#define IF_STAMPED(code)
#define IF_REVISION(code)
#define IF_ORDERED(field) KEEP
#define KEEP(code) code
#define FIELD_ORDERED(field) field

uint64_t request_called(const struct message *message)
{
#define X(name, member, answer, may, whom, class, repeat)                                          \
    IF_##repeat(case MESSAGE_##name : return message->member.called;)
    switch (message->type) {
        CLIENT_REQUESTS(X)
    default:
        return 0;
    }
#undef X
}

void request_called_set(struct message *message, uint64_t called)
{
#define X(name, member, answer, may, whom, class, repeat)                                          \
    IF_##repeat(case MESSAGE_##name : message->member.called = called; break;)
    switch (message->type) {
        CLIENT_REQUESTS(X)
    default:
        COLUMBA_ASSERT(false);
    }
#undef X
}

static uint64_t hash_of_id(struct id id, uint64_t seed)
{
    return XXH3_64bits_withSeed(id.bytes, ID_BYTES, seed);
}

static uint64_t hash_of_slice(struct slice bytes, uint64_t seed)
{
    return XXH3_64bits_withSeed(bytes.data, bytes.size, seed);
}

#define HASH_OF(field, seed)                                                                       \
    _Generic(field, struct id : hash_of_id, struct slice : hash_of_slice)(field, seed)

uint64_t request_target(const struct message *message)
{
    const uint64_t whom = hash_of_id(whom_of(message, &nobody), 0);
#define X(name, member, answer, may, whose, class, repeat)                                         \
    IF_##repeat(case MESSAGE_##name : return HASH_OF(message->member.FIELD_##repeat, whom);)
    switch (message->type) {
        CLIENT_REQUESTS(X)
    default:
        return whom;
    }
#undef X
}
