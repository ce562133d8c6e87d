/* Membership changes that race. Whichever reaches the stream first, the backend ends right. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>
#include <columba_secure.h>

#include "base/bytes.h"
#include "gateway/backend/reports.h"
#include "gateway/webhooks/events.h"
#include "proto/act.h"

#define EVENTS_MAX 16U

enum column { NAME, ROLE, JOINED, LEFT, RANGES, BANNED, COLUMN_COUNT };

static const char *const column_names[] = {"name",       "role",           "joined_at_ms",
                                           "left_at_ms", "visible_ranges", "banned_name"};

/* One member's record, and a backend that ignores repeated ids. */
static struct {
    struct columba_field fields[COLUMN_COUNT];
    uint8_t values[COLUMN_COUNT][16];
    struct webhook_event page[EVENTS_MAX];
    size_t page_count;
    struct id seen[EVENTS_MAX];
    size_t seen_count;
    bool is_member;
    bool is_banned;
} world;

/* Members' records need neither of these two. */
json_t *report_record_json(const struct columba_record *record, uint64_t *out_stamp)
{
    (void)record;
    *out_stamp = 0;
    return NULL;
}

enum columba_error_code columba_attachment_of(const char *media_url,
                                              struct columba_attachment *out_attachment)
{
    (void)media_url;
    (void)out_attachment;
    return COLUMBA_ERROR_INVALID;
}

/* ---- the backend ---- */

static bool id_is_new(const struct id *id)
{
    for (size_t i = 0; i < world.seen_count; i++) {
        if (id_equal(&world.seen[i], id)) {
            return false;
        }
    }
    assert_true(world.seen_count < EVENTS_MAX);
    world.seen[world.seen_count] = *id;
    world.seen_count++;
    return true;
}

static void event_apply(const char *body)
{
    if (strstr(body, "member.added") != NULL || strstr(body, "member.role_changed") != NULL) {
        world.is_member = true;
    } else if (strstr(body, "member.removed") != NULL) {
        world.is_member = false;
    } else {
        world.is_banned = strstr(body, "member.banned") != NULL;
    }
}

static bool is_wanted(struct event_sink *sink, const struct id *conversation)
{
    (void)sink;
    (void)conversation;
    return true;
}

/* In the order of a backlog. */
static void event_insert(struct event_sink *sink, const struct webhook_event *event)
{
    (void)sink;
    size_t at = world.page_count;
    for (; at > 0 && world.page[at - 1].stamp > event->stamp; at--) {
        world.page[at] = world.page[at - 1];
    }
    world.page[at] = *event;
    world.page_count++;
}

static void record_deliver(void)
{
    static const uint8_t user[ID_BYTES] = {1};
    struct event_sink sink = {.types = UINT32_MAX, .wants = is_wanted, .add = event_insert};
    const struct columba_record record = {.type = COLUMBA_RECORD_MEMBER,
                                          .key = user,
                                          .key_bytes = sizeof user,
                                          .fields = world.fields,
                                          .field_count = COLUMN_COUNT};
    world.page_count = 0;
    events_add_record(&sink, &record);
    for (size_t i = 0; i < world.page_count; i++) {
        if (id_is_new(&world.page[i].id)) {
            event_apply(world.page[i].body);
        }
        free(world.page[i].body);
    }
}

/* ---- the writes of node/core/coordinator/members/act_rows.c ---- */

static void cell_merge(enum column column, uint64_t stamp, const void *value, size_t bytes)
{
    const uint64_t stored = world.fields[column].stamp;
    if (stored == 0 || (column == NAME ? stamp < stored : stamp > stored)) {
        memcpy(world.values[column], value, bytes);
        world.fields[column].value_bytes = bytes;
        world.fields[column].stamp = stamp;
    }
}

static void presence_merge(uint64_t stamp, uint64_t left_at_ms, uint64_t visible_until)
{
    uint8_t left[8];
    uint8_t range[16] = {0};
    bytes_put_u64_be(left, left_at_ms);
    bytes_put_u64_be(range + 8, visible_until);
    cell_merge(LEFT, stamp, left, sizeof left);
    cell_merge(RANGES, stamp, range, sizeof range);
}

static void member_add(uint64_t stamp)
{
    static const uint8_t joined_at[8] = {1};
    cell_merge(NAME, stamp, "ann", 3);
    cell_merge(ROLE, stamp, &(uint8_t){MEMBER_PLAIN}, 1);
    cell_merge(JOINED, stamp, joined_at, sizeof joined_at);
    presence_merge(stamp, 0, UINT64_MAX);
    record_deliver();
}

static void member_promote(uint64_t stamp)
{
    cell_merge(ROLE, stamp, &(uint8_t){MEMBER_ADMIN}, 1);
    record_deliver();
}

static void member_remove(uint64_t stamp)
{
    presence_merge(stamp, 1, stamp);
    record_deliver();
}

/* By a coordinator that takes the user for no member. */
static void ban_write(uint64_t stamp, const char *name)
{
    presence_merge(stamp, 1, 0);
    cell_merge(BANNED, stamp, name, strlen(name));
    record_deliver();
}

static void stranger_ban(uint64_t stamp)
{
    ban_write(stamp, "ann");
}

/* ---- tests ---- */

static void world_reset(void)
{
    memset(&world, 0, sizeof world);
    for (unsigned i = 0; i < COLUMN_COUNT; i++) {
        world.fields[i] = (struct columba_field){.name = column_names[i], .value = world.values[i]};
    }
}

/* The four rounds combine both orders of the timestamps, 20 and 30, with both orders of arrival. */
static void race(unsigned round, void (*one)(uint64_t), void (*other)(uint64_t))
{
    const uint64_t first_stamp = round % 2 == 0 ? 20 : 30;
    (round < 2 ? one : other)(first_stamp);
    (round < 2 ? other : one)(50 - first_stamp);
}

static void an_addition_that_races_a_ban_leaves_the_user_out_even_once_it_is_lifted(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 4; round++) {
        world_reset();
        race(round, member_add, stranger_ban);
        assert_false(world.is_member);
        assert_true(world.is_banned);
        ban_write(40, "");
        assert_false(world.is_member);
        assert_false(world.is_banned);
        member_add(50);
        assert_true(world.is_member);
    }
}

static void a_change_of_role_that_races_a_removal_leaves_the_user_out(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 4; round++) {
        world_reset();
        member_add(10);
        race(round, member_promote, member_remove);
        assert_false(world.is_member);
    }
}

static void a_second_addition_that_races_a_removal_counts_only_if_it_is_newer(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 4; round++) {
        world_reset();
        member_add(10);
        race(round, member_add, member_remove);
        assert_int_equal(world.is_member, world.fields[JOINED].stamp == 30);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_addition_that_races_a_ban_leaves_the_user_out_even_once_it_is_lifted),
        cmocka_unit_test(a_change_of_role_that_races_a_removal_leaves_the_user_out),
        cmocka_unit_test(a_second_addition_that_races_a_removal_counts_only_if_it_is_newer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
