/* Under a steady load with a retention, everything that a node stores levels off. */
#include "solo.h"

#include <stdio.h>

#include "node/core/machine/clock.h"

#define CONVERSATIONS 300u
#define RETENTION_S 4u
#define RETENTION_MS (RETENTION_S * SECOND_MS)
#define NAME_BYTES 16u

static bool row_add(void *context, struct slice key, struct slice value)
{
    uint64_t *bytes = context;
    *bytes += key.size + value.size;
    return true;
}

static uint64_t bytes_in(enum engine_space space)
{
    uint64_t bytes = 0;
    const struct key_bytes end = tokens_end_key(UINT64_MAX);
    const struct engine_scan scan = {.space = space,
                                     .tier = TIER_ALL,
                                     .begin = TEXT(""),
                                     .end = key_slice(&end),
                                     .visit = row_add,
                                     .context = &bytes};
    assert_int_equal(solo.engine->table->scan(solo.engine, &scan), COLUMBA_OK);
    return bytes;
}

static char senders[CONVERSATIONS][NAME_BYTES]; /* also the conversations' names */
static char readers[CONVERSATIONS][NAME_BYTES];

/* It is read, because an inbox keeps up to UNREAD_IDS_MAX unread ids, expired or not. */
static void message_exchange(const char *sender, const char *reader)
{
    const struct id conversation = conversation_of(sender);
    const struct content content = {
        .sender = TEXT(sender), .body = TEXT("hello"), .lifetime_s = RETENTION_S};
    const struct id message = send_content(conversation, content);
    assert_asked(MESSAGE(MARK_READ, .mark_read = {.user = user_of(reader),
                                                  .conversation = conversation,
                                                  .up_to = message}),
                 COLUMBA_OK);
}

struct use {
    uint64_t rows_bytes;
    uint64_t local_bytes;
};

/* The sum of a sample a second. */
static struct use load_run(unsigned seconds)
{
    struct use use = {0};
    for (unsigned second = 0; second < seconds; second++) {
        for (unsigned i = 0; i < CONVERSATIONS; i++) {
            message_exchange(senders[i], readers[i]);
        }
        solo_wait(SECOND_MS - CONVERSATIONS);
        use.rows_bytes += bytes_in(SPACE_ROWS);
        use.local_bytes += bytes_in(SPACE_LOCAL);
    }
    return use;
}

static void messages_event_logs_and_the_change_log_level_off(void **state)
{
    (void)state;
    struct core_config *config = &solo.config;
    config->log_retention_ms = RETENTION_MS;
    config->change_retention_ms = RETENTION_MS;
    config->remains_kept_ms = RETENTION_MS;
    config->garbage_round_ms = RETENTION_MS / 4;
    config->trim_round_ms = RETENTION_MS / 10;
    config->forget_after_ms = SECOND_MS;
    config->repair_pause_ms = SECOND_MS;
    config->repair_bytes_per_s = MIB;
    solo_start();
    solo_wait(CLOCK_SETTLES_MS);
    for (unsigned i = 0; i < CONVERSATIONS; i++) {
        snprintf(senders[i], NAME_BYTES, "ann%u", i);
        snprintf(readers[i], NAME_BYTES, "ben%u", i);
        conversation_make(senders[i], senders[i], readers[i], NULL);
    }
    load_run(6 * RETENTION_S);
    const struct use earlier = load_run(4 * RETENTION_S);
    const struct use later = load_run(4 * RETENTION_S);
    assert_in_range(later.rows_bytes, 1, earlier.rows_bytes * 105 / 100);
    assert_in_range(later.local_bytes, 1, earlier.local_bytes * 105 / 100);
}

int test_solo_upkeep(void)
{
    const struct CMUnitTest tests[] = {TEST(messages_event_logs_and_the_change_log_level_off)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
