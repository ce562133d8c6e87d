/* A node that says what the test has laid ready for a kind of request, and what it was asked. */
#ifndef COLUMBA_TESTS_LIBRARY_CANNED_H
#define COLUMBA_TESTS_LIBRARY_CANNED_H

#include "client/runtime/socket.h"
#include "library_world.h"

static struct message canned[256]; /* by the request's type */

static inline bool canned_script(struct fake_node *its, const struct message *request,
                                 struct message *answer)
{
    (void)its;
    *answer = canned[request->type];
    return answer->type != 0;
}

/* From now on; other requests are answered as ever. */
static inline void answer_with(enum message_type request, struct message answer)
{
    pthread_mutex_lock(&node->lock);
    if (node->script != canned_script) {
        memset(canned, 0, sizeof(canned));
        node->script = canned_script;
    }
    canned[request] = answer;
    pthread_mutex_unlock(&node->lock);
}

static struct arena asked_arena;

static inline void asked_forget(void)
{
    arena_clear(&asked_arena);
}

/* The last request of this type; good until the next call. */
static inline struct message last_asked(enum message_type type)
{
    struct message found = {0};
    struct frame frame;
    if (asked_arena.memory == NULL) {
        arena_init(&asked_arena, memory_system(), DECODE_ARENA_MAX_BYTES);
        atexit(asked_forget);
    }
    pthread_mutex_lock(&node->lock);
    for (size_t at = 0; at < node->heard_bytes; at += FRAME_HEADER_BYTES + frame.payload_bytes) {
        frame_header_decode(node->heard + at, &frame);
        if (frame.type == type) {
            arena_clear(&asked_arena);
            codec_decode(frame.type,
                         slice_of(node->heard + at + FRAME_HEADER_BYTES, frame.payload_bytes),
                         &asked_arena, &found);
        }
    }
    pthread_mutex_unlock(&node->lock);
    assert_int_equal(found.type, type);
    return found;
}

/* Its answer's bytes are written over, as by the next one. */
static inline struct columba_future *done(struct columba_future *future)
{
    columba_future_wait(future);
    for (uint32_t i = 0; i < client->socket_count; i++) {
        const struct socket *socket = client->sockets[i];
        if (socket != NULL && socket->in.data != NULL) {
            memset(socket->in.data + socket->in.end, '#', socket->in.capacity - socket->in.end);
        }
    }
    assert_string_equal(columba_future_error(future)->text, "");
    return future;
}

static inline void ends(struct columba_future *future, enum columba_error_code code,
                        const char *words)
{
    columba_future_wait(future);
    const struct columba_error_info *error = columba_future_error(future);
    if (error->code != code || strstr(error->text, words) == NULL) {
        fail_msg("%s: %s", columba_error_name(error->code), error->text);
    }
    columba_future_destroy(future);
}

static inline struct id id_from(struct columba_id id)
{
    struct id own;
    memcpy(own.bytes, id.bytes, ID_BYTES);
    return own;
}

/* So many letters; good until the next call. */
static inline const char *letters(size_t count)
{
    static char text[COLUMBA_ROW_VALUE_MAX_BYTES + 2];
    memset(text, 'a', count);
    text[count] = '\0';
    return text;
}

/* A number that takes more than 32 bits. */
#define LARGE(number) ((UINT64_C(1) << 40) + (number))
#define OF(type, ...) ((struct type){__VA_ARGS__})

int test_library_guard(void);
int test_library_inside(void);
int test_library_requests(void);

#endif
