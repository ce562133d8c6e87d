/* For secure_world.h: what the nodes have, and what they answer to each question. */
#ifndef COLUMBA_TESTS_UNIT_SECURE_NODES_H
#define COLUMBA_TESTS_UNIT_SECURE_NODES_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>
#include <sodium.h>

#include "client/runtime/library.h"
#include "client/secure/device.h"

#define ENTRIES_MAX 8192u
#define MEMBERS_MAX 1200u
#define MEMBER_PAGE_ROWS 64u
#define COLUMNS_MAX 40u

struct entry {
    char *key; /* "register NAME", or table, partition and row in hexadecimal */
    uint64_t revision;
    uint8_t *value;
    size_t size;
    uint8_t row[COLUMBA_ROW_KEY_MAX_BYTES];
    size_t row_bytes;
    struct {
        char name[COLUMBA_ROW_COLUMN_NAME_MAX_BYTES + 1];
        uint8_t *value;
        size_t size;
        uint64_t stamp;
    } columns[COLUMNS_MAX];
    size_t column_count;
};

struct sent {
    struct columba_id id; /* of the message */
    uint8_t kind;
    char from[32];
    uint8_t *body;
    size_t size;
    char readers[16][64]; /* credentials in the sender's group, "USER/DEVICE" */
    size_t reader_count;
};

static struct entry entries[ENTRIES_MAX];
static size_t entry_count;
static struct sent sents[ENTRIES_MAX];
static size_t sent_count;
static char members[MEMBERS_MAX][32];
static uint64_t members_joined_ms[MEMBERS_MAX];
static size_t member_count;
static uint64_t members_version;
static uint32_t retention_s;
static bool has_more_members;               /* or so the nodes say */
static unsigned world_asked[ASK_INBOX + 1]; /* questions that were carried out */

static uint64_t clock_looks; /* world_now_s */

static inline uint64_t world_unix_ms(void)
{
    return ((uint64_t)time(NULL) + clock_looks) * 1000;
}

static inline uint8_t *copy_of(const void *bytes, size_t size)
{
    uint8_t *copy = calloc(1, size + 1);
    assert_non_null(copy);
    if (size > 0) {
        memcpy(copy, bytes, size);
    }
    return copy;
}

static inline char *row_key(const char *table, const void *partition, size_t partition_bytes,
                            const void *row, size_t row_bytes)
{
    char *key = calloc(1, strlen(table) + 2 * (partition_bytes + row_bytes) + 4);
    assert_non_null(key);
    char *end = key + sprintf(key, "%s ", table);
    sodium_bin2hex(end, 2 * partition_bytes + 1, partition, partition_bytes);
    strcat(end, " ");
    end += strlen(end);
    sodium_bin2hex(end, 2 * row_bytes + 1, row, row_bytes);
    return key;
}

static inline struct entry *entry_find(const char *key, bool is_made)
{
    for (size_t i = 0; i < entry_count; i++) {
        if (strcmp(entries[i].key, key) == 0) {
            return &entries[i];
        }
    }
    if (!is_made) {
        return NULL;
    }
    assert_true(entry_count < ENTRIES_MAX);
    entries[entry_count].key = strdup(key);
    return &entries[entry_count++];
}

static inline struct entry *register_of(const char *name, bool is_made)
{
    char key[COLUMBA_NAME_MAX_BYTES + 16];
    snprintf(key, sizeof(key), "register %s", name);
    return entry_find(key, is_made);
}

static inline void row_put(const struct columba_row_write *write)
{
    char *key = row_key(write->table, write->partition, write->partition_bytes, write->row,
                        write->row_bytes);
    struct entry *entry = entry_find(key, true);
    free(key);
    assert_true(write->row_bytes <= COLUMBA_ROW_KEY_MAX_BYTES);
    memcpy(entry->row, write->row, write->row_bytes);
    entry->row_bytes = write->row_bytes;
    for (size_t i = 0; i < write->column_count; i++) {
        const struct columba_row_column *column = &write->columns[i];
        size_t j = 0;
        while (j < entry->column_count && strcmp(entry->columns[j].name, column->name) != 0) {
            j++;
        }
        assert_true(j < COLUMNS_MAX && column->value_bytes <= COLUMBA_ROW_VALUE_MAX_BYTES);
        free(entry->columns[j].value);
        snprintf(entry->columns[j].name, sizeof(entry->columns[j].name), "%s", column->name);
        entry->columns[j].value = copy_of(column->value, column->value_bytes);
        entry->columns[j].size = column->value_bytes;
        entry->columns[j].stamp = world_unix_ms() << 16;
        entry->column_count += j == entry->column_count;
    }
}

/* ---- answers ---- */

static struct columba_row_column answer_columns[128][COLUMNS_MAX];
static struct columba_row answer_rows[128];
static struct columba_row_page answer_page;

/* With the columns of these names; without any, with all. */
static inline void row_answer(const struct entry *entry, const char *const *names,
                              size_t name_count)
{
    size_t at = answer_page.row_count++, count = 0;
    assert_true(at < 128 && name_count <= 1);
    for (size_t i = 0; i < entry->column_count; i++) {
        answer_columns[at][count] =
            (struct columba_row_column){.name = entry->columns[i].name,
                                        .value = entry->columns[i].value,
                                        .value_bytes = entry->columns[i].size,
                                        .stamp = entry->columns[i].stamp};
        count += name_count == 0 || strcmp(names[0], entry->columns[i].name) == 0;
    }
    answer_rows[at] = (struct columba_row){.row = entry->row,
                                           .row_bytes = entry->row_bytes,
                                           .columns = answer_columns[at],
                                           .column_count = count};
}

static inline bool is_in_range(const struct entry *entry, const struct columba_row_range *range,
                               const char *start)
{
    struct slice row = slice_of(entry->row, entry->row_bytes);
    return strncmp(entry->key, start, strlen(start)) == 0 &&
           (!range->backwards || range->cursor == NULL ||
            slice_compare(row, slice_of(range->cursor, range->cursor_bytes)) < 0) &&
           (range->from == NULL ||
            slice_compare(row, slice_of(range->from, range->from_bytes)) >= 0) &&
           (range->to == NULL || slice_compare(row, slice_of(range->to, range->to_bytes)) < 0);
}

static inline int by_row(const void *a, const void *b)
{
    const struct columba_row *one = a, *other = b;
    return slice_compare(slice_of(one->row, one->row_bytes),
                         slice_of(other->row, other->row_bytes));
}

static inline void rows_scan(const struct columba_row_range *range)
{
    assert_in_range(range->partition_bytes, 1, COLUMBA_ROW_PARTITION_MAX_BYTES);
    char *start = row_key(range->table, range->partition, range->partition_bytes, "", 0);
    for (size_t i = 0; i < entry_count; i++) {
        if (is_in_range(&entries[i], range, start)) {
            row_answer(&entries[i], range->columns, range->column_count);
        }
    }
    free(start);
    qsort(answer_rows, answer_page.row_count, sizeof(answer_rows[0]), by_row);
    for (size_t i = 0; range->backwards && i < answer_page.row_count / 2; i++) {
        struct columba_row kept = answer_rows[i];
        answer_rows[i] = answer_rows[answer_page.row_count - 1 - i];
        answer_rows[answer_page.row_count - 1 - i] = kept;
    }
    if (range->backwards && range->limit > 0 && answer_page.row_count > range->limit) {
        answer_page.row_count = range->limit;
        answer_page.more = true;
        answer_page.next = answer_rows[range->limit - 1].row;
        answer_page.next_bytes = answer_rows[range->limit - 1].row_bytes;
    }
}

static inline struct columba_cas_value register_answer(const char *name, bool was_changed)
{
    const struct entry *entry = register_of(name, false);
    return entry == NULL ? (struct columba_cas_value){0}
                         : (struct columba_cas_value){.revision = entry->revision,
                                                      .value = entry->value,
                                                      .value_bytes = entry->size,
                                                      .was_changed = was_changed};
}

static inline bool register_change(const struct columba_cas_change *change)
{
    struct entry *entry = register_of(change->name, true);
    assert_true(change->value_bytes <= COLUMBA_CAS_VALUE_MAX_BYTES);
    if (entry->revision != change->revision) {
        return false;
    }
    free(entry->value);
    /* Only of claims does a device know what the next one is. */
    entry->revision += strncmp(change->name, "mls epoch", 9) == 0 ? (UINT64_C(1) << 33) + 1 : 1;
    entry->value = copy_of(change->value, change->value_bytes);
    entry->size = change->value_bytes;
    return true;
}

static inline size_t member_find(const char *name)
{
    size_t i = 0;
    while (i < member_count && strcmp(members[i], name) != 0) {
        i++;
    }
    return i;
}

static inline void member_set(const char *name, bool is_in)
{
    size_t at = member_find(name);
    members_version++;
    if (is_in) {
        snprintf(members[at], sizeof(members[at]), "%s", name);
        member_count += at == member_count;
    } else if (at < member_count) {
        memmove(members[at], members[--member_count], sizeof(members[at]));
        members_joined_ms[at] = members_joined_ms[member_count];
    }
}

static inline void text_store(uint8_t kind, const struct columba_id *message, const char *from,
                              struct slice body)
{
    struct sent *sent = &sents[sent_count++];
    assert_true(sent_count <= ENTRIES_MAX);
    sent->id = *message;
    sent->kind = kind;
    snprintf(sent->from, sizeof(sent->from), "%s", from);
    sent->body = copy_of(body.data, body.size);
    sent->size = body.size;
}

static inline enum columba_error message_store(const struct ask *ask)
{
    const struct columba_message_send *send = &ask->of.send;
    const struct columba_message_edit *edit = &ask->of.edit;
    const struct columba_message_react *react = &ask->of.react.react;
    const char *from = ask->type == ASK_SEND   ? send->from
                       : ask->type == ASK_EDIT ? edit->from
                                               : react->from;
    if (member_find(from) == member_count) {
        return ERR_NOT_A_MEMBER;
    }
    if (ask->type == ASK_SEND) {
        text_store(TEXT_MESSAGE, send->message, from, slice_of(send->body, send->body_bytes));
    } else if (ask->type == ASK_EDIT) {
        text_store(TEXT_EDIT, &edit->message, from, slice_of(edit->body, edit->body_bytes));
    } else {
        assert_true(ask->of.react.sealed.size < REACTION_MARK_MAX_BYTES);
        text_store(TEXT_REACTION, &react->message, from, ask->of.react.sealed);
    }
    return COLUMBA_OK;
}

struct told {
    enum columba_error error;
    struct columba_cas_value value;
    struct columba_member members[MEMBER_PAGE_ROWS];
    struct columba_member_page page;
    struct columba_conversation conversation;
};

/* A member's id is the place behind it. */
static inline void members_page(const struct columba_id *after, struct told *told)
{
    size_t at = 0;
    if (after != NULL) {
        memcpy(&at, after->bytes, sizeof(at));
    }
    while (at < member_count && told->page.count < MEMBER_PAGE_ROWS) {
        struct columba_member *member = &told->members[told->page.count++];
        member->joined_at_ms = members_joined_ms[at];
        member->name = members[at++];
        memcpy(member->user.bytes, &at, sizeof(at));
    }
    told->page.more = has_more_members || at < member_count;
}

static inline void rows_clear(const struct columba_row_range *range)
{
    char *start = row_key(range->table, range->partition, range->partition_bytes, "", 0);
    for (size_t i = 0; i < entry_count; i++) {
        if (is_in_range(&entries[i], range, start)) {
            entries[i].key[0] = '\0';
        }
    }
    free(start);
}

/* Until the next call. */
static inline const char *roster_name(const char *user)
{
    static char name[80] = "mls roster ";
    const struct id id = id_of_name(ID_USER, slice_of_text(user));
    id_to_text(&id, name + strlen("mls roster "));
    return name;
}

static inline struct told world_carry_out(const struct ask *ask)
{
    struct told told = {
        .conversation = {.membership_version = members_version, .retention_s = retention_s}};
    answer_page = (struct columba_row_page){.rows = answer_rows};
    world_asked[ask->type]++;
    switch (ask->type) {
    case ASK_NOTHING:
        break;
    case ASK_CONVERSATION:
    case ASK_INBOX:
        break;
    case ASK_REGISTER:
        assert_string_not_equal(ask->of.name, roster_name("")); /* it names nobody */
        told.value = register_answer(ask->of.name, false);
        break;
    case ASK_REGISTER_CHANGE: {
        bool was_changed = register_change(&ask->of.cas);
        told.value = register_answer(ask->of.cas.name, was_changed);
        break;
    }
    case ASK_PUT:
        row_put(&ask->of.write);
        break;
    case ASK_GET: {
        const struct columba_row_read *read = &ask->of.read;
        char *key = row_key(read->table, read->partition, read->partition_bytes, read->row,
                            read->row_bytes);
        const struct entry *entry = entry_find(key, false);
        free(key);
        if (entry != NULL) {
            row_answer(entry, read->columns, read->column_count);
        }
        break;
    }
    case ASK_SCAN:
        rows_scan(&ask->of.range);
        break;
    case ASK_CLEAR:
        rows_clear(&ask->of.range);
        break;
    case ASK_MEMBERS:
        members_page(ask->of.members.after, &told);
        break;
    case ASK_ADD:
    case ASK_REMOVE:
    case ASK_BAN:
        for (size_t i = 0; i < ask->of.change.member_count; i++) {
            member_set(ask->of.change.members[i], ask->type == ASK_ADD);
        }
        break;
    case ASK_SEND:
    case ASK_EDIT:
    case ASK_REACT:
        told.error = message_store(ask);
        break;
    case ASK_DELETE:
    case ASK_CLEAR_CHAT:
    case ASK_ENCRYPT:
    case ASK_DELETE_ROW:
    case ASK_SIGNAL:
        break;
    }
    return told;
}

#endif
