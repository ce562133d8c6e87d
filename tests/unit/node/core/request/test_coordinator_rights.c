/* A user's rights are checked at the keyspace's level, and end when the user leaves. */
#include "tests/unit/node/core/coordinator/coordinator_world.h"

#include "proto/request.h"
#include "proto/sharing.h"
#include "proto/wide.h"

#define ANN user("ann")
#define CLUB conversation("club")
#define ASKING(TYPE, member, ...) REQUEST(TYPE, .member = {__VA_ARGS__})

static const enum message_type types[] = {
#define X(name, ...) MESSAGE_##name,
    CLIENT_REQUESTS(X)
#undef X
};

static const uint32_t levels[] = {0,
#define X(name, number) number,
                                  CONSISTENCY_TABLE(X)
#undef X
};

/* "": a service. */
static void speak_as(const char *name)
{
    const struct id id = *name == '\0' ? (struct id){{0}} : user(name);
    stage_user(world.stage, &id);
}

static void field_set(const char *name, void *field, uint32_t level)
{
    if (strcmp(name, "consistency") == 0) {
        memcpy(field, &level, sizeof level);
    }
}

/* By the table of fields, so that no request with a level is left out. */
static struct message with_level(struct message request, uint32_t level)
{
#define F(kind, field, ...) field_set(#field, (void *)&fields->field, level);
#define X(name, member, ...)                                                                       \
    if (request.type == MESSAGE_##name) {                                                          \
        typeof(request.member) *fields = &request.member;                                          \
        name##_FIELDS(F)                                                                           \
    }
    CLIENT_REQUESTS(X)
#undef X
#undef F
    return request;
}

/* ---- shared rows and values ---- */

static struct slice bytes_kept(struct slice first, struct slice second)
{
    uint8_t *bytes = arena_allocate(&world.arena, first.size + second.size + 1);
    struct writer writer = writer_of(bytes, first.size + second.size);
    writer_bytes(&writer, first);
    writer_bytes(&writer, second);
    return writer_done(&writer);
}

static struct slice partition_name(const char *table, struct slice key)
{
    return bytes_kept(slice_of(table, strlen(table) + 1), key);
}

static struct message row_put(struct slice name, struct slice key, const char *column_name)
{
    const struct wide_column column = {
        .kind = WIDE_LAST, .name = TEXT(column_name), .value = TEXT("value")};
    struct writer columns = writer_of(arena_allocate(&world.arena, 64), 64);
    wide_column_write(&columns, &column);
    const struct id id = sharing_id(ID_WIDE, name);
    return ASKING(WIDE_WRITE, wide_write, id, key, writer_done(&columns),
                  .name = sharing_needs_name(&id) ? name : TEXT(""));
}

/* `key` empty: all rows. */
static struct message rows_get(struct slice name, struct slice key)
{
    const struct id id = sharing_id(ID_WIDE, name);
    return ASKING(WIDE_READ, wide_read, id, key, bytes_kept(key, slice_of("", key.size > 0)),
                  .name = sharing_needs_name(&id) ? name : TEXT(""));
}

static struct message commit_get(unsigned epoch)
{
    const struct id club = CLUB;
    char id[ID_TEXT_BYTES];
    id_to_text(&club, id);
    const struct slice name = text_kept("mls epoch %s %u", id, epoch);
    return ASKING(REGISTER_READ, register_read, sharing_id(ID_REGISTER, name), name);
}

/* ---- levels ---- */

/* Ann may make each of them, in this order. */
static struct message sample_of(enum message_type type, const struct message *hello)
{
    static struct message_delivered_mark mark;
    static unsigned count;
    const struct id message = hello->send.message;
    const struct slice ann = TEXT("ann");
    const struct slice rows = partition_name("mls devices", ann);
    const struct message_register_read value = commit_get(0).register_read;
    const char *fresh = name_of(++count);
    const struct id phone = id_of_name(ID_DEVICE, TEXT("phone"));
    mark = (struct message_delivered_mark){CLUB, message};
    switch (type) {
    case MESSAGE_SEND:
        return sending("club", "ann", "hi");
    case MESSAGE_CHANGE:
        return changing(CHANGE_EDIT, hello, "ann");
    case MESSAGE_CONVERSATION_CREATE:
        return creating(fresh, "ann", "ann ben cy");
    case MESSAGE_MEMBERS_CHANGE:
        return acting(ACT_ADD, "club", "ann", fresh);
    case MESSAGE_CONVERSATION_SET:
        return setting("club", "ann", (struct message_conversation_set){.title = TEXT(fresh)});
    case MESSAGE_CONVERSATION_GET:
        return ASKING(CONVERSATION_GET, conversation_get, .conversation = CLUB);
    case MESSAGE_MEMBERS_READ:
        return ASKING(MEMBERS_READ, members_read, .conversation = CLUB);
    case MESSAGE_HISTORY_READ:
        return history_of("club");
    case MESSAGE_INBOX_READ:
        return inbox_of("ann");
    case MESSAGE_MARK_READ:
        return marking("ann", hello);
    case MESSAGE_INBOX_SET:
        return ASKING(INBOX_SET, inbox_set, ANN, CLUB, .choices = INBOX_CHOICE_PINNED);
    case MESSAGE_MARK_DELIVERED:
        return ASKING(MARK_DELIVERED, mark_delivered, ANN, &mark, .mark_count = 1);
    case MESSAGE_SYNC:
        return ASKING(SYNC, sync, ANN, phone, .session = count, .has_waited = true);
    case MESSAGE_TYPING:
        return ASKING(TYPING, typing, CLUB, .from = ann);
    case MESSAGE_PRESENCE_READ:
        return ASKING(PRESENCE_READ, presence_read, .user = user("ben"));
    case MESSAGE_DEVICES_READ:
        return ASKING(DEVICES_READ, devices_read, .user = ANN);
    case MESSAGE_DEVICE_UNLINK:
        return ASKING(DEVICE_UNLINK, device_unlink, ANN, id_of_name(ID_DEVICE, TEXT("lost")));
    case MESSAGE_DEVICE_SET:
        return ASKING(DEVICE_SET, device_set, ann, TEXT("watch"), .push_token = TEXT(fresh));
    case MESSAGE_CONTACT_SET:
        return ruling(CONTACT_BLOCKED, "ann", fresh);
    case MESSAGE_CONTACTS_READ:
        return ASKING(CONTACTS_READ, contacts_read, .user = ANN);
    case MESSAGE_CONVERSATION_CLEAR:
        return ASKING(CONVERSATION_CLEAR, conversation_clear, ANN, CLUB, .up_to = message);
    case MESSAGE_PROFILE_SET:
        return ASKING(PROFILE_SET, profile_set, ann, TEXT(fresh), .sets_display_name = true);
    case MESSAGE_PROFILE_READ:
        return ASKING(PROFILE_READ, profile_read, .user = ANN);
    case MESSAGE_BANS_READ:
        return ASKING(BANS_READ, bans_read, .conversation = CLUB);
    case MESSAGE_REPORT:
        return ASKING(REPORT, report, CLUB, TEXT("club"), ann, .user = TEXT("ben"));
    case MESSAGE_REGISTER_READ:
        return commit_get(0);
    case MESSAGE_REGISTER_CHANGE:
        return ASKING(REGISTER_CHANGE, register_change, value.id, user(fresh), .value = ann,
                      .name = value.name);
    case MESSAGE_WIDE_WRITE:
        return row_put(rows, ann, "device");
    case MESSAGE_WIDE_READ:
        return rows_get(rows, ann);
    case MESSAGE_WIDE_CLEAR:
        return ASKING(WIDE_CLEAR, wide_clear, sharing_id(ID_WIDE, rows),
                      .stamp = hlc_of_unix_ms(stage_unix_ms(world.stage)));
    default:
        fail_msg("%s has no sample", message_type_name(type));
        return inbox_of("ann");
    }
}

static void answer_expect(const struct message *request, uint32_t level,
                          enum columba_error expected)
{
    const enum columba_error error = error_of(ask(N1, with_level(*request, level)));
    if (error != expected) {
        fail_msg("%s at level %u: %s", message_type_name(request->type), level, error_name(error));
    }
}

static void no_request_of_a_user_is_served_without_a_quorum_at_any_level(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(types); i++) {
        if (request_kind_of(types[i])->may == REQUEST_MAY_SERVICE) {
            continue;
        }
        world_begin();
        done(N1, creating("club", "ann", "ann ben cy"));
        done(N1, ASKING(DEVICE_SET, device_set, TEXT("ann"), TEXT("lost"), TEXT("token"),
                        .consistency = 0));
        const struct message hello = done(N1, sending("club", "ann", "hello"));
        speak_as("ann");
        struct message request = sample_of(types[i], &hello);
        answer_expect(&request, CONSISTENCY_ONE, COLUMBA_OK); /* and the caches are warm */
        stage_wait(world.stage, CALM_MS);
        stage_node_dies(world.stage, N2);
        stage_node_dies(world.stage, N3);
        for (size_t k = 0; k < COUNT_OF(levels); k++) {
            request = sample_of(types[i], &hello);
            if (levels[k] != CONSISTENCY_SERIAL) {
                answer_expect(&request, levels[k], ERR_UNAVAILABLE);
            }
        }
        world_renew();
    }
    world_begin();
}

static void a_user_may_raise_the_level_and_only_a_service_may_lower_it(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "ann", "ann ben cy"));
    stage_node_dies(world.stage, N3);
    speak_as("ann");
    assert_done(N1, with_level(sending("club", "ann", "hi"), CONSISTENCY_ONE));
    assert_int_equal(world.write_level, CONSISTENCY_QUORUM);
    assert_answered(ERR_UNAVAILABLE, N1, with_level(history_of("club"), CONSISTENCY_THREE));
    assert_answered(ERR_UNAVAILABLE, N1, with_level(sending("club", "ann", "hi"), CONSISTENCY_ALL));
    stage_node_dies(world.stage, N2);
    speak_as("");
    assert_done(N1, with_level(sending("club", "ann", "hi"), CONSISTENCY_ONE));
}

/* ---- former members ---- */

static void a_node_that_missed_a_removal_passes_on_no_typing(void **state)
{
    (void)state;
    const struct message typing = ASKING(TYPING, typing, CLUB, .from = TEXT("ben"));
    settings.hint_window_ms = 0;
    world_begin();
    done(N1, creating("club", "ann", "ann ben cy"));
    assert_done(N3, typing);
    isolate(N3, true);
    done(N1, acting(ACT_REMOVE, "club", "ann", "ben"));
    stage_wait(world.stage, CALM_MS);
    isolate(N3, false);
    counts_reset();
    speak_as("ben");
    assert_answered(ERR_NOT_A_MEMBER, N3, typing);
    assert_int_equal(world.sent[MESSAGE_TELL], 0);
}

static void a_former_member_sees_no_later_setting(void **state)
{
    (void)state;
    const struct message_conversation_set set = {.history = HISTORY_FROM_JOINING,
                                                 .may_send = ADMINS_MAY,
                                                 .may_add = ADMINS_MAY,
                                                 .retention_s = 3600};
    world_begin();
    done(N1, creating("club", "ann", "ann ben cy"));
    done(N1, acting(ACT_REMOVE, "club", "ann", "ben"));
    const struct message_conversation before = *conversation_get("club", false);
    done(N1, setting("club", "ann", set));
    done(N1, acting(ACT_ADD, "club", "ann", "dee"));
    for (unsigned only_row = 0; only_row < 2; only_row++) {
        speak_as("cy");
        assert_int_equal(conversation_get("club", only_row)->retention_s, set.retention_s);
        speak_as("ben");
        const struct message_conversation *seen = conversation_get("club", only_row);
        assert_int_equal(seen->membership_version, before.membership_version);
        assert_int_equal(seen->history, before.history);
        assert_int_equal(seen->may_send, before.may_send);
        assert_int_equal(seen->may_add, before.may_add);
        assert_int_equal(seen->retention_s, before.retention_s);
    }
}

/* [kind][epoch u64][hash]; `kind` 0: none, as in the table of commits. */
static struct slice epoch_key(uint8_t kind, uint8_t epoch)
{
    const uint8_t key[1 + 8 + 32] = {kind, [8] = epoch};
    return bytes_kept(slice_of(key + (kind == 0), sizeof key - (kind == 0)), TEXT(""));
}

enum { PART_COMMIT = 1, PART_INFO = 3 };

static struct slice group_table(const char *table)
{
    return partition_name(table, slice_of(CLUB.bytes, ID_BYTES));
}

static void commit_make(uint8_t epoch)
{
    const struct message_register_read value = commit_get(epoch).register_read;
    stage_wait(world.stage, SECOND);
    done(N1, row_put(group_table("mls parts"), epoch_key(PART_COMMIT, epoch), "data"));
    done(N1, row_put(group_table("mls parts"), epoch_key(PART_INFO, epoch), "data"));
    done(N1, row_put(group_table("mls changes"), epoch_key(0, epoch), "by"));
    done(N1, ASKING(REGISTER_CHANGE, register_change, value.id, ANN, .value = TEXT("commit")));
    stage_wait(world.stage, SECOND);
}

static unsigned rows_seen(struct slice name, struct slice key)
{
    return told(N2, rows_get(name, key))->wide_page.row_count;
}

static void epochs_seen(const char *name, unsigned commits, unsigned infos)
{
    speak_as(name);
    for (uint8_t epoch = 0; epoch < 4; epoch++) {
        const struct slice parts = group_table("mls parts");
        assert_int_equal(told(N2, commit_get(epoch))->register_state.value.size > 0,
                         epoch < commits);
        assert_int_equal(rows_seen(parts, epoch_key(PART_COMMIT, epoch)), epoch < commits);
        assert_int_equal(rows_seen(parts, epoch_key(PART_INFO, epoch)), epoch < infos);
        assert_int_equal(rows_seen(group_table("mls changes"), epoch_key(0, epoch)), epoch < infos);
    }
    assert_int_equal(rows_seen(group_table("mls changes"), TEXT("")), infos == 4 ? 4 : 0);
}

static void a_former_member_follows_an_encrypted_group_only_to_the_next_commit(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "ann", "ann ben cy dee"));
    done(N1, acting(ACT_REMOVE, "club", "ann", "dee"));
    commit_make(0);
    commit_make(1);
    done(N1, acting(ACT_REMOVE, "club", "ann", "ben"));
    commit_make(2);
    commit_make(3);
    epochs_seen("cy", 4, 4);
    epochs_seen("ben", 3, 2);
    epochs_seen("dee", 0, 0);
    speak_as("");
    done(N1, acting(ACT_ADD, "club", "ann", "ben"));
    epochs_seen("ben", 4, 4);
}

/* ---- other users ---- */

static void of_a_users_own_rows_others_read_only_the_public_ones(void **state)
{
    (void)state;
    static const struct {
        const char *table, *column;
        size_t key_bytes;
        bool is_listed, is_read_by_key;
    } rows[] = {
        {"mls devices", "package", 16, true, true},    {"mls packages", "1", 8, true, true},
        {"mls files", "data", 20, false, true},        {"mls deletions", "key", 16, false, true},
        {"mls history", "1", 16, false, false},        {"mls history keys", "1", 1, false, false},
        {"mls history keys", "box", 32, false, false}, {"mls counts", "count", 5, false, false},
    };
    world_begin();
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct slice name = partition_name(
            rows[i].table, bytes_kept(slice_of("ann", 4), TEXT(name_of((unsigned)i))));
        const struct slice key = filler(rows[i].key_bytes);
        speak_as("ann");
        done(N1, row_put(name, key, rows[i].column));
        assert_int_equal(rows_seen(name, TEXT("")), 1);
        speak_as("eve");
        assert_int_equal(rows_seen(name, TEXT("")), rows[i].is_listed);
        assert_int_equal(rows_seen(name, key), rows[i].is_read_by_key);
    }
}

static void a_page_does_not_end_with_the_key_of_a_hidden_row(void **state)
{
    (void)state;
    const struct slice archive = partition_name("mls history", TEXT("ann"));
    struct message scan = rows_get(archive, TEXT(""));
    scan.wide_read.limit = 1;
    world_begin();
    for (unsigned i = 0; i < 20; i++) {
        done(N1, row_put(archive, TEXT(name_of(i)), "1"));
    }
    speak_as("eve");
    const struct message_wide_page *page = &told(N2, scan)->wide_page;
    assert_true(page->row_count == 0 && !page->more && page->next.size == 0);
}

int test_coordinator_rights(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(no_request_of_a_user_is_served_without_a_quorum_at_any_level),
        WORLD_TEST(a_user_may_raise_the_level_and_only_a_service_may_lower_it),
        WORLD_TEST(a_node_that_missed_a_removal_passes_on_no_typing),
        WORLD_TEST(a_former_member_sees_no_later_setting),
        WORLD_TEST(a_former_member_follows_an_encrypted_group_only_to_the_next_commit),
        WORLD_TEST(of_a_users_own_rows_others_read_only_the_public_ones),
        WORLD_TEST(a_page_does_not_end_with_the_key_of_a_hidden_row),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
