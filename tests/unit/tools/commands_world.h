/*
 * Commands in this process (commands_inside.h), and the node of group_node.h for them.
 */
#ifndef COLUMBA_TESTS_UNIT_COMMANDS_WORLD_H
#define COLUMBA_TESTS_UNIT_COMMANDS_WORLD_H

#include "tests/unit/client/support/group_node.h"

#include "tests/unit/support/call_faults.h"
#include "commands_inside.h"

#define COUNT_OF(rows) (sizeof(rows) / sizeof((rows)[0]))
#define SOME_ID "018bcfe5-6800-7000-8000-000000000001"

/* For what the node's thread reads or writes too. */
#define LOCKED(...)                                                                                \
    do {                                                                                           \
        pthread_mutex_lock(&node->lock);                                                           \
        __VA_ARGS__;                                                                               \
        pthread_mutex_unlock(&node->lock);                                                         \
    } while (0)

/* As a script's answer. The library tries none again: it would have to wait too long. */
static inline bool refuse(struct message *answer, enum columba_error error)
{
    *answer = (struct message){
        .type = MESSAGE_STATUS,
        .status = {.error = error, .text = slice_of_text("not now"), .retry_after_ms = 60000}};
    return true;
}

static inline bool is_conversation(const struct id *id, const char *name)
{
    const struct id named = id_of_name(ID_CONVERSATION, slice_of_text(name));
    return id_equal(id, &named);
}

static inline void conversation_name(const char *name)
{
    pthread_mutex_lock(&node->lock);
    const uint32_t at = node->inbox_count++;
    snprintf(node->inbox_names[at], sizeof(node->inbox_names[at]), "%s", name);
    node->inbox[at].conversation = id_of_name(ID_CONVERSATION, slice_of_text(name));
    for (uint32_t i = 0; i <= at; i++) {
        node->inbox[i].last = (struct id){{[5] = (uint8_t)(255 - i)}};
    }
    pthread_mutex_unlock(&node->lock);
}

static inline unsigned connections_count(void)
{
    unsigned count = 0;
    for (size_t i = 0; i < FAKE_CONNECTIONS_MAX; i++) {
        LOCKED(count += node->connections[i].fd >= 0);
    }
    return count;
}

/* A command may end with requests under way. */
static inline void node_settle(void)
{
    for (unsigned looks = 0; connections_count() > 0; looks++) {
        assert_true(looks < 300000);
        usleep(50);
    }
}

static inline int commands_begin(void **state)
{
    (void)state;
    group_node_begin();
    inside_begin(node->port);
    return 0;
}

static inline int commands_end(void **state)
{
    (void)state;
    group_node_end();
    inside_end();
    return 0;
}

#define COMMANDS_TEST(test) cmocka_unit_test_setup_teardown(test, commands_begin, commands_end)

#endif
