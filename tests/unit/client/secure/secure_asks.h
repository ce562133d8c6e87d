/* For secure_world.h: what each question of a device has to say. */
#ifndef COLUMBA_TESTS_UNIT_SECURE_ASKS_H
#define COLUMBA_TESTS_UNIT_SECURE_ASKS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "client/secure/device.h"

/* Where a row lies, and how: as device.h has it. Nodes go by the partition in who may write. */
static inline void write_check(const struct device *device, const struct ask *ask)
{
    const struct columba_row_write *write = &ask->of.write;
    const struct slice partition = slice_of(write->partition, write->partition_bytes);
    const struct slice user = slice_of_text(device->user);
    const struct slice conversation = slice_of(device->conversation.bytes, ID_BYTES);
    uint8_t owned[CREDENTIAL_MAX_BYTES];
    const struct slice in_conversation = slice_of(owned, owned_make(user, conversation, owned));
    const struct {
        const char *table;
        struct slice begins;
        size_t more;
    } tables[] = {{"mls changes", conversation, 0},
                  {"mls parts", conversation, 0},
                  {"mls setbacks", conversation, 0},
                  {"mls moderators", conversation, 0},
                  {"mls welcomes", partition, 0},
                  {"mls devices", user, 0},
                  {"mls packages", slice_of(device->credential, device->credential_size), 0},
                  {"mls counts", slice_of(owned, user.size + 1), ID_BYTES},
                  {"mls deletions", in_conversation, 0},
                  {"mls hidings", in_conversation, 0}};
    size_t at = 0;
    while (strcmp(tables[at].table, write->table) != 0) {
        assert_true(++at < sizeof(tables) / sizeof(tables[0]));
    }
    assert_int_equal(partition.size, tables[at].begins.size + tables[at].more);
    assert_memory_equal(partition.data, tables[at].begins.data, tables[at].begins.size);
    assert_true(write->row_bytes > 0 && write->column_count > 0);
    assert_int_equal(write->replaces, strcmp(write->table, "mls packages") == 0);
    for (size_t i = 0; i < write->column_count; i++) {
        const struct columba_row_column *column = &write->columns[i];
        const bool invites =
            strcmp(write->table, "mls welcomes") == 0 || strcmp(column->name, "welcome") == 0 ||
            (strcmp(write->table, "mls devices") == 0 && write->row_bytes == ROSTER_KEY_BYTES) ||
            (strcmp(write->table, "mls parts") == 0 &&
             *(const uint8_t *)write->row == PARTS_WELCOME);
        assert_int_equal(column->lifetime_s, invites ? 84 * 24 * 3600 : 0);
        assert_int_equal(column->rule,
                         strcmp(write->table, "mls counts") == 0 ? COLUMBA_RULE_GREATEST : 0);
        assert_true(strcmp(column->name, "by") != 0 ||
                    slice_equal(slice_of(column->value, column->value_bytes), user));
    }
}

static inline void assert_quorum_decides(const struct ask *ask, const char *table)
{
    assert_true(ask->consistency == COLUMBA_CONSISTENCY_QUORUM ||
                (strcmp(table, "mls parts") != 0 && strcmp(table, "mls setbacks") != 0));
}

static inline void assert_is_for(const struct device *device, const char *user,
                                 const char *conversation)
{
    assert_string_equal(user, device->user);
    assert_string_equal(conversation,
                        container_of(device->tasks.next, struct task, link)->conversation);
}

static inline void assert_changes(const struct task *task, const struct columba_id *message,
                                  const struct columba_id *change)
{
    assert_memory_equal(message, &task->message, ID_BYTES);
    assert_memory_equal(change, &task->change, ID_BYTES);
}

/* What true nodes would go by, and these do not. */
static inline void ask_check(const struct device *device, const struct ask *ask)
{
    const struct task *task = container_of(device->tasks.next, struct task, link);
    if (ask->type == ASK_PUT) {
        write_check(device, ask);
        assert_quorum_decides(ask, ask->of.write.table);
    } else if (ask->type == ASK_GET) {
        assert_quorum_decides(ask, ask->of.read.table);
        assert_int_equal(ask->of.read.column_count,
                         strcmp(ask->of.read.table, "mls packages") == 0);
    } else if (ask->type == ASK_SCAN && strcmp(ask->of.range.table, "mls changes") == 0) {
        /* Not their group infos, of which a few fill a page. */
        assert_true(ask->of.range.column_count == 1 && ask->of.range.backwards);
        assert_string_equal(ask->of.range.columns[0], "by");
        assert_in_range(ask->of.range.limit, 1, task->begin == alerts_write ? 1 : 64);
    } else if (ask->type == ASK_SCAN && strcmp(ask->of.range.table, "mls welcomes") == 0) {
        const struct columba_row_range *range = &ask->of.range;
        assert_true(range->from_bytes == ID_BYTES + 8 && range->to_bytes == ID_BYTES + 8 &&
                    range->limit == 64);
        assert_memory_equal(range->to, &device->conversation, ID_BYTES);
        assert_int_equal(bytes_get_u64_be((const uint8_t *)range->to + ID_BYTES), UINT64_MAX);
        assert_int_equal(range->cursor != NULL, range->cursor_bytes > 0);
    } else if (ask->type == ASK_CLEAR) {
        assert_int_equal(ask->of.range.partition_bytes, ID_BYTES);
        assert_memory_equal(ask->of.range.partition, &device->conversation, ID_BYTES);
    } else if (ask->type == ASK_REGISTER_CHANGE) {
        assert_non_null(ask->of.cas.value);
    } else if (ask->type == ASK_CONVERSATION) {
        assert_string_equal(ask->of.name, task->conversation);
    } else if (ask->type == ASK_INBOX) {
        assert_string_equal(ask->of.inbox.user, device->user);
        assert_int_equal(ask->of.inbox.limit, COLUMBA_INBOX_MAX_ROWS);
    } else if (ask->type == ASK_MEMBERS) {
        assert_is_for(device, ask->of.members.reader, ask->of.members.conversation);
    } else if (ask->type == ASK_ADD || ask->type == ASK_REMOVE) {
        assert_is_for(device, ask->of.change.by, ask->of.change.conversation);
    } else if (ask->type == ASK_SEND) {
        assert_is_for(device, ask->of.send.from, ask->of.send.to);
        assert_int_equal(ask->of.send.type, COLUMBA_TYPE_SECURE);
    } else if (ask->type == ASK_EDIT) {
        assert_is_for(device, ask->of.edit.from, ask->of.edit.conversation);
        assert_changes(task, &ask->of.edit.message, ask->of.edit.change);
        assert_int_equal(ask->of.edit.type, COLUMBA_TYPE_SECURE);
    } else if (ask->type == ASK_REACT) {
        assert_is_for(device, ask->of.react.react.from, ask->of.react.react.conversation);
        assert_changes(task, &ask->of.react.react.message, ask->of.react.react.change);
    } else if (ask->type == ASK_DELETE) {
        assert_is_for(device, ask->of.deletion.from, ask->of.deletion.conversation);
        assert_changes(task, &ask->of.deletion.message, ask->of.deletion.change);
        assert_int_equal(ask->of.deletion.only_for_me, task->begin == message_hide);
    }
}

#endif
