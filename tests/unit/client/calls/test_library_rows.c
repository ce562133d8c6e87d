/* Rows of the application's own: what is asked for wrongly is refused before a node hears of it. */
#include "ring/consistency.h"
#include "proto/wide.h"
#include "tests/unit/client/support/library_canned.h"

static const struct columba_row_column column = {.name = "city", .value = "Lima", .value_bytes = 4};

static struct columba_row_write a_write(void)
{
    return (struct columba_row_write){.table = "profiles",
                                      .partition = "alice",
                                      .partition_bytes = 5,
                                      .row = "home",
                                      .row_bytes = 4,
                                      .columns = &column,
                                      .column_count = 1};
}

static enum columba_error_code put(const struct columba_row_write *write)
{
    return finish(columba_row_put(client, write, NULL));
}

static enum columba_error_code put_column(const struct columba_row_column *given)
{
    struct columba_row_write write = a_write();
    write.columns = given;
    return put(&write);
}

static void keys_have_limits(void **state)
{
    (void)state;
    static char long_key[COLUMBA_ROW_PARTITION_MAX_BYTES + 1];
    begin(FAKE_WELL, NULL);
    struct columba_row_write write = a_write();
    assert_int_equal(put(&write), COLUMBA_ERROR_OK);
    write.row = long_key;
    write.row_bytes = COLUMBA_ROW_KEY_MAX_BYTES;
    assert_int_equal(put(&write), COLUMBA_ERROR_OK);
    write.row_bytes++;
    assert_int_equal(put(&write), COLUMBA_ERROR_TOO_LARGE);
    write.row_bytes = 0;
    assert_int_equal(put(&write), COLUMBA_ERROR_INVALID);
    write = a_write();
    write.partition = long_key;
    write.partition_bytes = COLUMBA_ROW_PARTITION_MAX_BYTES;
    assert_int_equal(put(&write), COLUMBA_ERROR_OK);
    write.partition_bytes++;
    assert_int_equal(put(&write), COLUMBA_ERROR_TOO_LARGE);
    write.partition = NULL;
    assert_int_equal(put(&write), COLUMBA_ERROR_INVALID);
    write = a_write();
    write.table = NULL;
    assert_int_equal(put(&write), COLUMBA_ERROR_INVALID);
    end();
}

static struct id partitions[4];
static _Atomic uint32_t partition_count;

static bool partition_note(struct fake_node *its, const struct message *request,
                           struct message *answer)
{
    (void)its;
    (void)answer;
    if (request->type == MESSAGE_WIDE_WRITE) {
        partitions[partition_count++ % 4] = request->wide_write.partition;
    }
    return false;
}

/* Where the table's name ends and the key begins is told, too. */
static void the_same_key_is_another_place_in_another_table(void **state)
{
    (void)state;
    static const char *const places[4][2] = {
        {"profiles", "alice"}, {"drafts", "alice"}, {"profiles", "bob"}, {"profile", "salice"}};
    begin(FAKE_WELL, NULL);
    node->script = partition_note;
    partition_count = 0;
    for (size_t i = 0; i < 4; i++) {
        struct columba_row_write write = a_write();
        write.table = places[i][0];
        write.partition = places[i][1];
        write.partition_bytes = strlen(places[i][1]);
        assert_int_equal(put(&write), COLUMBA_ERROR_OK);
    }
    assert_int_equal(partition_count, 4);
    for (size_t i = 0; i < 4; i++) {
        for (size_t k = 0; k < i; k++) {
            assert_false(id_equal(&partitions[i], &partitions[k]));
        }
    }
    end();
}

static struct id operations[2];
static _Atomic uint32_t operation_count;

static bool operation_note(struct fake_node *its, const struct message *request,
                           struct message *answer)
{
    (void)its;
    if (request->type != MESSAGE_REGISTER_CHANGE) {
        return false;
    }
    operations[operation_count++ % 2] = request->register_change.operation;
    *answer = (struct message){.type = MESSAGE_REGISTER_STATE,
                               .register_state = {.revision = LARGE(7),
                                                  .is_set = true,
                                                  .value = slice_of_text("me"),
                                                  .was_changed = true}};
    return true;
}

/* Else the second one would pass for the first, asked again, and be told that it was done. */
static void two_who_want_the_same_value_are_two(void **state)
{
    (void)state;
    const struct columba_cas_change change = {.name = "leader", .value = "me", .value_bytes = 2};
    begin(FAKE_WELL, NULL);
    node->script = operation_note;
    operation_count = 0;
    assert_int_equal(finish(columba_cas(client, &change, NULL)), COLUMBA_ERROR_OK);
    struct columba_future *second = columba_cas(client, &change, NULL);
    done(second);
    const struct columba_cas_value *state_now = columba_future_cas(second);
    assert_int_equal(state_now->revision, LARGE(7));
    assert_int_equal(state_now->value_bytes, 2);
    assert_memory_equal(state_now->value, "me", 2);
    assert_true(state_now->was_changed);
    columba_future_destroy(second);
    assert_int_equal(operation_count, 2);
    for (size_t half = 0; half < ID_BYTES; half += ID_BYTES / 2) {
        assert_memory_not_equal(operations[0].bytes + half, operations[1].bytes + half,
                                ID_BYTES / 2);
    }
    end();
}

static void columns_have_limits(void **state)
{
    (void)state;
    static char value[COLUMBA_ROW_VALUE_MAX_BYTES + 1];
    char name[COLUMBA_ROW_COLUMN_NAME_MAX_BYTES + 2];
    memset(name, 'n', sizeof name);
    name[COLUMBA_ROW_COLUMN_NAME_MAX_BYTES + 1] = '\0';
    begin(FAKE_WELL, NULL);
    struct columba_row_column given = {
        .name = "photo", .value = value, .value_bytes = COLUMBA_ROW_VALUE_MAX_BYTES};
    assert_int_equal(put_column(&given), COLUMBA_ERROR_OK);
    given.value_bytes++;
    assert_int_equal(put_column(&given), COLUMBA_ERROR_TOO_LARGE);
    given = (struct columba_row_column){.name = name};
    assert_int_equal(put_column(&given), COLUMBA_ERROR_TOO_LARGE);
    given.name = "a\nb";
    assert_int_equal(put_column(&given), COLUMBA_ERROR_INVALID);
    given = (struct columba_row_column){.name = "tags",
                                        .value = value,
                                        .value_bytes = COLUMBA_ROW_ELEMENT_MAX_BYTES + 1,
                                        .rule = COLUMBA_RULE_SET};
    assert_int_equal(put_column(&given), COLUMBA_ERROR_TOO_LARGE);
    given = (struct columba_row_column){.name = "since", .lifetime_s = 1};
    given.rule = COLUMBA_RULE_FIRST;
    assert_int_equal(put_column(&given), COLUMBA_ERROR_INVALID);
    given = (struct columba_row_column){.name = "x", .rule = (enum columba_rule)9};
    assert_int_equal(put_column(&given), COLUMBA_ERROR_INVALID);
    given = (struct columba_row_column){.name = "x", .lifetime_s = COLUMBA_LIFETIME_MAX_S + 1};
    assert_int_equal(put_column(&given), COLUMBA_ERROR_INVALID);
    given = (struct columba_row_column){.name = "x", .value_bytes = 1};
    assert_int_equal(put_column(&given), COLUMBA_ERROR_INVALID);
    end();
}

static void a_put_of_any_number_of_elements_is_too_large_and_not_out_of_memory(void **state)
{
    (void)state;
    enum { MOST = 200000 };
    struct columba_row_column *columns = calloc(MOST, sizeof(*columns));
    uint32_t *values = calloc(MOST, sizeof(*values));
    for (uint32_t i = 0; i < MOST; i++) {
        values[i] = i;
        columns[i] = (struct columba_row_column){.name = "t",
                                                 .value = &values[i],
                                                 .value_bytes = sizeof(values[i]),
                                                 .rule = COLUMBA_RULE_SET};
    }
    begin(FAKE_WELL, NULL);
    struct columba_row_write write = a_write();
    write.columns = columns;
    for (write.column_count = MOST; write.column_count > 8000; write.column_count /= 2) {
        assert_int_equal(put(&write), COLUMBA_ERROR_TOO_LARGE);
    }
    assert_int_equal(put(&write), COLUMBA_ERROR_OK);
    end();
    free(columns);
    free(values);
}

static void a_row_is_the_columns_it_has(void **state)
{
    (void)state;
    const struct columba_row_column twice[] = {column, column};
    begin(FAKE_WELL, NULL);
    struct columba_row_write write = a_write();
    write.column_count = 0;
    assert_int_equal(put(&write), COLUMBA_ERROR_INVALID);
    write.columns = NULL;
    assert_int_equal(finish(columba_row_delete(client, &write, NULL)), COLUMBA_ERROR_OK);
    write.replaces = true;
    assert_int_equal(finish(columba_row_delete(client, &write, NULL)), COLUMBA_ERROR_INVALID);
    write.replaces = false;
    write.for_good = true;
    assert_int_equal(finish(columba_row_delete(client, &write, NULL)), COLUMBA_ERROR_OK);
    write.columns = &column;
    write.column_count = 1;
    assert_int_equal(finish(columba_row_delete(client, &write, NULL)), COLUMBA_ERROR_INVALID);
    write = a_write();
    write.columns = twice;
    write.column_count = 2;
    assert_int_equal(put(&write), COLUMBA_ERROR_INVALID);
    const struct columba_row_column first = {.name = "since", .rule = COLUMBA_RULE_FIRST};
    write.columns = &first;
    write.column_count = 1;
    assert_int_equal(finish(columba_row_delete(client, &write, NULL)), COLUMBA_ERROR_INVALID);
    end();
}

static enum columba_error_code scan(const struct columba_row_range *range)
{
    return finish(columba_row_scan(client, range, NULL));
}

static void a_scan_stays_in_its_range(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    struct columba_row_range range = {.table = "profiles",
                                      .partition = "alice",
                                      .partition_bytes = 5,
                                      .from = "b",
                                      .from_bytes = 1,
                                      .to = "d",
                                      .to_bytes = 1,
                                      .cursor = "d",
                                      .cursor_bytes = 1};
    assert_int_equal(scan(&range), COLUMBA_ERROR_INVALID); /* a cursor of another scan */
    range.cursor = "a";
    assert_int_equal(scan(&range), COLUMBA_ERROR_INVALID);
    range.cursor_bytes = 0;
    assert_int_equal(scan(&range), COLUMBA_ERROR_INVALID);
    range.cursor = NULL;
    range.to = "a";
    assert_int_equal(scan(&range), COLUMBA_ERROR_INVALID);
    range.to = NULL;
    range.to_bytes = 0;
    range.limit = COLUMBA_PAGE_MAX_ROWS + 1;
    assert_int_equal(scan(&range), COLUMBA_ERROR_TOO_LARGE);
    range.limit = 0;
    range.column_count = 1;
    assert_int_equal(scan(&range), COLUMBA_ERROR_INVALID);
    end();
}

static void a_write_has_one_stamp(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    struct columba_row_write write = a_write();
    struct columba_future *first = columba_row_put(client, &write, NULL);
    struct columba_future *second = columba_row_put(client, &write, NULL);
    columba_future_wait(first);
    columba_future_wait(second);
    assert_true(columba_future_stamp(first) > 0);
    assert_true(columba_future_stamp(second) > columba_future_stamp(first));
    write.stamp = columba_future_stamp(first);
    struct columba_future *again = columba_row_put(client, &write, NULL);
    columba_future_wait(again);
    assert_int_equal(columba_future_stamp(again), write.stamp);
    columba_future_destroy(first);
    columba_future_destroy(second);
    columba_future_destroy(again);
    end();
}

static _Atomic uint64_t fence;
static _Atomic bool is_in_doubt;

/* Without a fence, the next write's timestamp becomes it. */
static bool fences(struct fake_node *its, const struct message *request, struct message *answer)
{
    (void)its;
    if (request->type != MESSAGE_WIDE_WRITE) {
        return false;
    }
    fence = fence != 0 ? fence : request->wide_write.stamp;
    *answer = (struct message){.type = MESSAGE_STATUS,
                               .status = {.error = ERR_TOO_LATE,
                                          .outcome_unknown = is_in_doubt,
                                          .moved_to_ms = (fence >> 16) + 1}};
    return request->wide_write.stamp <= fence;
}

static void a_write_behind_a_purge_is_stamped_again_only_if_that_is_safe(void **state)
{
    (void)state;
    struct columba_row_write write = a_write();
    begin(FAKE_WELL, NULL);
    node->script = fences;
    fence = (fake_unix_ms() + 9000) << 16;
    struct columba_future *alone = done(columba_row_put(client, &write, NULL));
    assert_true(columba_future_stamp(alone) > fence);

    write.stamp = columba_future_stamp(alone);
    fence = write.stamp;
    assert_int_equal(put(&write), COLUMBA_ERROR_TOO_LATE);
    columba_future_destroy(alone);

    write.stamp = 0;
    fence = 0;
    struct columba_future *first = columba_row_put(client, &write, NULL);
    struct columba_future *second = columba_row_delete(client, &write, NULL);
    done(first);
    done(second);
    assert_true(columba_future_stamp(first) > fence);
    assert_true(columba_future_stamp(second) > columba_future_stamp(first));
    columba_future_destroy(first);
    columba_future_destroy(second);

    fence = 0;
    is_in_doubt = true;
    assert_int_equal(put(&write), COLUMBA_ERROR_TOO_LATE);
    end();
}

/* Under the node's lock. */
static struct {
    uint64_t stamp;
    char pages[64];
} cleared;

/* The first page ends with the row "d". */
static bool clears(struct fake_node *its, const struct message *request, struct message *answer)
{
    const struct message_wide_clear *clear = &request->wide_clear;
    const size_t size = strlen(cleared.pages);
    (void)its;
    if (request->type != MESSAGE_WIDE_CLEAR) {
        return false;
    }
    cleared.stamp = size == 0 ? clear->stamp : cleared.stamp;
    snprintf(cleared.pages + size, sizeof cleared.pages - size, "%c+%zu to %c%s;",
             clear->from.data[0], clear->from.size - 1, clear->to.data[0],
             clear->stamp == cleared.stamp ? "" : " with another stamp");
    *answer = (struct message){
        .type = MESSAGE_WIDE_PAGE,
        .wide_page = {.more = size == 0, .next = slice_of_text(size == 0 ? "d" : "")}};
    return true;
}

static void a_range_is_removed_page_by_page_with_one_stamp(void **state)
{
    (void)state;
    const struct columba_row_range range = {.table = "profiles",
                                            .partition = "alice",
                                            .partition_bytes = 5,
                                            .from = "b",
                                            .from_bytes = 1,
                                            .to = "x",
                                            .to_bytes = 1};
    begin(FAKE_WELL, NULL);
    node->script = clears;
    struct columba_future *future = columba_row_delete_range(client, &range, NULL);
    done(future);
    const uint64_t stamp = columba_future_stamp(future);
    columba_future_destroy(future);
    /* Whoever means a part of it must not lose all. */
    struct columba_row_range parts[] = {range, range, range, range, range, range};
    parts[0].limit = 1;
    parts[1].backwards = true;
    parts[2].cursor = "c";
    parts[2].cursor_bytes = 1;
    parts[3].columns = &column.name;
    parts[3].column_count = 1;
    parts[4].from = NULL;
    parts[5].to = NULL;
    for (size_t i = 0; i < 6; i++) {
        refused_as_invalid(columba_row_delete_range(client, &parts[i], NULL));
    }
    end();
    assert_string_equal(cleared.pages, "b+0 to x;d+1 to x;");
    assert_int_not_equal(stamp, 0);
    assert_int_equal(cleared.stamp, stamp);
}

static void a_bound_without_its_length_removes_nothing(void **state)
{
    (void)state;
    const struct columba_row_range all = {sizeof(all), "t", "p", .partition_bytes = 1};
    begin(FAKE_WELL, NULL);
    answer_with(MESSAGE_WIDE_CLEAR, (struct message){.type = MESSAGE_WIDE_PAGE});
    struct columba_row_range range = all;
    range.from = "b";
    ends(columba_row_delete_range(client, &range, NULL), COLUMBA_ERROR_INVALID, "`from`");
    range.allows_empty = true;
    assert_int_equal(finish(columba_row_delete_range(client, &range, NULL)), COLUMBA_ERROR_OK);
    range.to = "c";
    ends(columba_row_delete_range(client, &range, NULL), COLUMBA_ERROR_INVALID, "`to`");

    answer_with(MESSAGE_WIDE_READ, (struct message){.type = MESSAGE_WIDE_PAGE});
    range = all;
    range.from = "";
    assert_int_equal(scan(&range), COLUMBA_ERROR_INVALID);
    range.from = NULL;
    range.to = "c";
    assert_int_equal(scan(&range), COLUMBA_ERROR_INVALID);
    range.allows_empty = true;
    assert_int_equal(scan(&range), COLUMBA_ERROR_OK);
    end();
}

static void columns_without_their_count_are_not_taken_for_none(void **state)
{
    (void)state;
    const struct columba_row_write put = a_write();
    struct columba_row_write removal = put;
    removal.column_count = 0;
    struct columba_row_condition has = {.has = &column};
    struct columba_row_condition lacks = {.presence = COLUMBA_ROW_PRESENT, .lacks = &column};
    const struct columba_row_condition present = {.presence = COLUMBA_ROW_PRESENT};
    begin(FAKE_WELL, NULL);
    answer_with(MESSAGE_WIDE_CHANGE, (struct message){.type = MESSAGE_WIDE_PAGE});
    ends(columba_row_delete(client, &removal, NULL), COLUMBA_ERROR_INVALID, "`columns`");
    ends(columba_row_delete_if(client, &removal, &present, NULL), COLUMBA_ERROR_INVALID,
         "`columns`");
    ends(columba_row_put_if(client, &put, &has, NULL), COLUMBA_ERROR_INVALID, "`has`");
    ends(columba_row_put_if(client, &put, &lacks, NULL), COLUMBA_ERROR_INVALID, "`lacks`");
    removal.allows_empty = has.allows_empty = true;
    assert_int_equal(finish(columba_row_delete_if(client, &removal, &has, NULL)), COLUMBA_ERROR_OK);
    has = (struct columba_row_condition){.size = 0};
    lacks.allows_empty = true;
    ends(columba_row_delete_if(client, &removal, &has, NULL), COLUMBA_ERROR_INVALID,
         "condition is empty");
    assert_int_equal(finish(columba_row_delete_if(client, &removal, &lacks, NULL)),
                     COLUMBA_ERROR_OK);
    assert_int_equal(finish(columba_row_put_if(client, &put, &lacks, NULL)), COLUMBA_ERROR_OK);
    end();
}

/* What the node says to one change after the other. */
static const struct message *change_answers;
static _Atomic uint32_t changes_asked;

static bool changes(struct fake_node *its, const struct message *request, struct message *answer)
{
    (void)its;
    if (request->type != MESSAGE_WIDE_CHANGE) {
        return false;
    }
    *answer = change_answers[changes_asked++];
    return true;
}

static struct columba_future *put_if_absent(const struct message *answers)
{
    const struct columba_row_write write = a_write();
    change_answers = answers;
    changes_asked = 0;
    struct columba_future *future = columba_row_put_if(
        client, &write, &(struct columba_row_condition){.presence = COLUMBA_ROW_ABSENT}, NULL);
    columba_future_wait(future);
    return future;
}

/* Else it would meet the row that it has made itself, and say that nothing was changed. */
static void a_change_is_repeated_also_after_an_unknown_outcome(void **state)
{
    (void)state;
    static const struct message changed = {.type = MESSAGE_WIDE_PAGE,
                                           .wide_page.was_changed = true};
    const struct message refused[] = {{.type = MESSAGE_STATUS, .status.error = ERR_TIMEOUT},
                                      changed};
    const struct message unknown[] = {
        {.type = MESSAGE_STATUS, .status = {.error = ERR_TIMEOUT, .outcome_unknown = true}},
        changed};
    begin(FAKE_WELL, NULL);
    node->script = changes;
    struct columba_future *future = put_if_absent(refused);
    assert_true(columba_future_rows(future)->was_changed);
    columba_future_destroy(future);
    future = put_if_absent(unknown);
    assert_true(columba_future_rows(future)->was_changed);
    assert_int_equal(changes_asked, 2);
    columba_future_destroy(future);
    end();
}

static void reads_and_writes_say_what_was_given(void **state)
{
    (void)state;
    const struct columba_call all = {.consistency = COLUMBA_CONSISTENCY_ALL};
    const char *const names[] = {"city"};
    const struct columba_row_column brief = {
        .name = "city", .lifetime_s = COLUMBA_LIFETIME_MAX_S, .rule = COLUMBA_RULE_SET};
    struct columba_row_write write = a_write();
    struct wide_column sent;
    begin(FAKE_WELL, NULL);
    answer_with(MESSAGE_WIDE_READ, (struct message){.type = MESSAGE_WIDE_PAGE});
    write.columns = &brief;
    write.replaces = true;
    assert_int_equal(finish(columba_row_put(client, &write, &all)), COLUMBA_ERROR_OK);
    const struct message_wide_write written = last_asked(MESSAGE_WIDE_WRITE).wide_write;
    struct reader columns = reader_of(written.columns);
    assert_true(written.removal == WIDE_REMOVES_ROW && written.consistency == CONSISTENCY_ALL);
    assert_true(wide_column_next(&columns, &sent) &&
                sent.expires_ms == COLUMBA_LIFETIME_MAX_S * UINT64_C(1000));

    struct columba_row_read read = {.table = "t",
                                    .partition = "p",
                                    .partition_bytes = 1,
                                    .row = "r",
                                    .row_bytes = 1,
                                    .columns = names,
                                    .column_count = 1,
                                    .is_serial = true};
    assert_int_equal(finish(columba_row_get(client, &read, &all)), COLUMBA_ERROR_OK);
    struct message_wide_read asked = last_asked(MESSAGE_WIDE_READ).wide_read;
    assert_true(asked.limit == 1 && asked.consistency == CONSISTENCY_SERIAL &&
                slice_equal(asked.names, slice_of_text("\4city")));
    read.columns = NULL;
    ends(columba_row_get(client, &read, NULL), COLUMBA_ERROR_INVALID, "is NULL");

    const struct columba_row_range range = {
        .table = "t", .partition = "p", .partition_bytes = 1, .limit = COLUMBA_PAGE_MAX_ROWS};
    assert_int_equal(finish(columba_row_scan(client, &range, &all)), COLUMBA_ERROR_OK);
    asked = last_asked(MESSAGE_WIDE_READ).wide_read;
    assert_true(asked.limit == COLUMBA_PAGE_MAX_ROWS && asked.consistency == CONSISTENCY_ALL);
    end();
}

static void bounds_cursors_names_and_rows_may_be_as_long_as_is_said(void **state)
{
    (void)state;
    const struct columba_row_range all = {.table = "t", .partition = "p", .partition_bytes = 1};
    begin(FAKE_WELL, NULL);
    answer_with(MESSAGE_WIDE_READ, (struct message){.type = MESSAGE_WIDE_PAGE});
    answer_with(MESSAGE_WIDE_CHANGE, (struct message){.type = MESSAGE_WIDE_PAGE});
    for (size_t over = 0; over < 2; over++) {
        const enum columba_error_code code = over > 0 ? COLUMBA_ERROR_TOO_LARGE : COLUMBA_ERROR_OK;
        struct columba_row_range range = all;
        range.from = letters(range.from_bytes = COLUMBA_ROW_KEY_MAX_BYTES + over);
        assert_int_equal(scan(&range), code);
        range = all;
        range.cursor = letters(range.cursor_bytes = COLUMBA_ROW_KEY_MAX_BYTES + over);
        assert_int_equal(scan(&range), over > 0 ? COLUMBA_ERROR_INVALID : COLUMBA_ERROR_OK);
        range = all;
        range.columns = &(const char *){letters(COLUMBA_ROW_COLUMN_NAME_MAX_BYTES + over)};
        range.column_count = 1;
        assert_int_equal(scan(&range), code);

        const struct wide_column head = {.name = slice_of_text("a"),
                                         .value.size = COLUMBA_ROW_VALUE_MAX_BYTES};
        const size_t rest =
            COLUMBA_ROW_MAX_BYTES - 2 * wide_column_size(&head) + COLUMBA_ROW_VALUE_MAX_BYTES;
        const char *value = letters(COLUMBA_ROW_VALUE_MAX_BYTES);
        const struct columba_row_column two[] = {
            {.name = "a", .value = value, .value_bytes = COLUMBA_ROW_VALUE_MAX_BYTES},
            {.name = "b", .value = value, .value_bytes = rest + over}};
        struct columba_row_write write = a_write();
        write.columns = two;
        write.column_count = 2;
        assert_int_equal(put(&write), code);
    }
    const struct columba_row_write write = a_write();
    assert_int_equal(
        finish(columba_row_put_if(
            client, &write, &(struct columba_row_condition){.presence = COLUMBA_ROW_ABSENT}, NULL)),
        COLUMBA_ERROR_OK);
    end();
}

static void a_value_is_unsure_only_where_an_answer_was_lost(void **state)
{
    (void)state;
    const struct columba_cas_change change = {.name = "leader"};
    begin(FAKE_WELL, NULL);
    answer_with(MESSAGE_REGISTER_CHANGE, (struct message){.type = MESSAGE_REGISTER_STATE,
                                                          .register_state = {.is_unsure = true}});
    assert_int_equal(finish(columba_cas(client, &change, NULL)), COLUMBA_ERROR_OK);
    node->fault = FAKE_CLOSES_ONCE;
    struct columba_future *lost = columba_cas(client, &change, NULL);
    columba_future_wait(lost);
    assert_true(columba_future_error(lost)->outcome_unknown);
    ends(lost, COLUMBA_ERROR_OUTCOME_UNKNOWN, "whether this call succeeded: read it");
    answer_with(MESSAGE_REGISTER_CHANGE, (struct message){.type = MESSAGE_REGISTER_STATE});
    node->fault = FAKE_CLOSES_ONCE;
    assert_int_equal(finish(columba_cas(client, &change, NULL)), COLUMBA_ERROR_OK);
    end();
}

static void an_empty_value_is_set_and_only_null_removes(void **state)
{
    (void)state;
    const char *const values[] = {"", NULL};
    begin(FAKE_WELL, NULL);
    answer_with(MESSAGE_REGISTER_CHANGE, (struct message){.type = MESSAGE_REGISTER_STATE});
    for (size_t i = 0; i < 2; i++) {
        const struct columba_cas_change change = {
            .name = "leader", .revision = LARGE(7), .value = values[i]};
        assert_int_equal(finish(columba_cas(client, &change, NULL)), COLUMBA_ERROR_OK);
        const struct message asked = last_asked(MESSAGE_REGISTER_CHANGE);
        assert_int_equal(asked.register_change.is_removal, values[i] == NULL);
        assert_int_equal(asked.register_change.revision, LARGE(7));
    }
    end();
}

static void rows_and_values_are_told_as_the_node_has_them(void **state)
{
    (void)state;
    const struct columba_row_range all = {.table = "t", .partition = "p", .partition_bytes = 1};
    uint8_t bytes[64];
    struct writer writer = writer_of(bytes, sizeof(bytes));
    wide_column_write(&writer, &(struct wide_column){WIDE_ELEMENT, false, LARGE(7), LARGE(8),
                                                     slice_of_text("tags"), slice_of_text("vip")});
    const struct message_wide_row row = {slice_of_text("home"), writer_done(&writer)};
    begin(FAKE_WELL, NULL);
    for (unsigned more = 0; more < 2; more++) {
        answer_with(MESSAGE_WIDE_READ,
                    (struct message){.type = MESSAGE_WIDE_PAGE,
                                     .wide_page = {&row, 1, more, .next = slice_of_text("later")}});
        struct columba_future *future = done(columba_row_scan(client, &all, NULL));
        const struct columba_row_page *page = columba_future_rows(future);
        const struct columba_row_column *it = page->rows->columns;
        assert_true(page->row_count == 1 && page->more == more && page->next_bytes == 5 * more);
        assert_true(more ? strcmp(page->next, "later") == 0 : page->next == NULL);
        assert_true(!strcmp(page->rows->row, "home") && page->rows->row_bytes == 4);
        assert_true(page->rows->column_count == 1 && it->rule == COLUMBA_RULE_SET &&
                    !strcmp(it->name, "tags") && !strcmp(it->value, "vip") &&
                    it->value_bytes == 3 && it->stamp == LARGE(7) && it->expires_at_ms == LARGE(8));
        columba_future_destroy(future);
    }
    for (unsigned is_set = 0; is_set < 2; is_set++) {
        answer_with(MESSAGE_REGISTER_READ, (struct message){.type = MESSAGE_REGISTER_STATE,
                                                            .register_state.is_set = is_set});
        struct columba_future *future = done(columba_cas_read(client, "leader", NULL));
        assert_int_equal(columba_future_cas(future)->value != NULL, is_set);
        columba_future_destroy(future);
    }
    end();
}

static void each_row_of_a_page_has_all_its_own_columns_whatever_their_bytes(void **state)
{
    (void)state;
    static uint8_t bytes[3][16384];
    struct message_wide_row rows[3];
    char name[16];
    for (unsigned i = 0; i < 3; i++) {
        struct writer writer = writer_of(bytes[i], sizeof(bytes[i]));
        for (unsigned k = 0; k <= 150 * i; k++) {
            snprintf(name, sizeof(name), "%03u", k);
            wide_column_write(&writer,
                              &(struct wide_column){WIDE_LAST, false, 1 + k, 0, slice_of_text(name),
                                                    slice_of("\0v\0w", k % 5)});
        }
        rows[i] = (struct message_wide_row){slice_of("\0k\0", 1 + i), writer_done(&writer)};
    }
    begin(FAKE_WELL, NULL);
    answer_with(MESSAGE_WIDE_READ,
                (struct message){.type = MESSAGE_WIDE_PAGE,
                                 .wide_page = {rows, 3, true, .next = slice_of("\0k\0l", 4)}});
    struct columba_future *future = done(
        columba_row_scan(client, &OF(columba_row_range, 0, "t", "p", .partition_bytes = 1), NULL));
    const struct columba_row_page *page = columba_future_rows(future);
    assert_true(page->row_count == 3 && !page->was_changed && page->next_bytes == 4 &&
                memcmp(page->next, "\0k\0l", 5) == 0);
    for (unsigned i = 0; i < 3; i++) {
        const struct columba_row *row = &page->rows[i];
        assert_true(slice_equal(slice_of(row->row, row->row_bytes), rows[i].key) &&
                    row->column_count == 150 * i + 1);
        for (unsigned k = 0; k <= 150 * i; k++) {
            const struct columba_row_column *it = &row->columns[k];
            assert_true(
                strtoul(it->name, NULL, 10) == k && it->stamp == 1 + k &&
                slice_equal(slice_of(it->value, it->value_bytes), slice_of("\0v\0w", k % 5)));
        }
    }
    columba_future_destroy(future);
    end();
}

static void the_longest_names_and_keys_count_up_to_their_last_byte(void **state)
{
    (void)state;
    static char key[COLUMBA_ROW_PARTITION_MAX_BYTES];
    const char *longest = letters(COLUMBA_NAME_MAX_BYTES), *names[COLUMBA_ROW_NAMES_MAX];
    struct id places[2];
    for (size_t i = 0; i < COLUMBA_ROW_NAMES_MAX; i++) {
        names[i] = longest + COLUMBA_NAME_MAX_BYTES - COLUMBA_ROW_COLUMN_NAME_MAX_BYTES;
    }
    begin(FAKE_WELL, NULL);
    answer_with(MESSAGE_WIDE_READ, (struct message){.type = MESSAGE_WIDE_PAGE});
    for (size_t i = 0; i < 2; i++) {
        key[sizeof(key) - 1]++;
        const struct columba_row_read read = {0,
                                              longest,
                                              key,
                                              sizeof(key),
                                              key,
                                              COLUMBA_ROW_KEY_MAX_BYTES,
                                              .columns = names,
                                              .column_count = COLUMBA_ROW_NAMES_MAX};
        ends(columba_row_get(client, &read, NULL), COLUMBA_ERROR_OK, "");
        const struct message_wide_read asked = last_asked(MESSAGE_WIDE_READ).wide_read;
        assert_int_equal(asked.names.size, COLUMBA_ROW_NAMES_MAX * (1 + strlen(names[0])));
        places[i] = asked.partition;
    }
    assert_false(id_equal(&places[0], &places[1]));
    assert_int_equal(put_column(&OF(columba_row_column, names[0], key,
                                    COLUMBA_ROW_ELEMENT_MAX_BYTES, .rule = COLUMBA_RULE_SET)),
                     COLUMBA_ERROR_OK);
    end();
}

/* The device's own clock may be wrong by years. */
static void no_stamp_is_made_before_a_node_has_told_the_time(void **state)
{
    (void)state;
    const struct columba_row_write write = a_write();
    const struct columba_row_range all = {.table = "t", .partition = "p", .partition_bytes = 1};
    begin_unconnected(FAKE_WELL, NULL);
    answer_with(MESSAGE_WIDE_CLEAR, (struct message){.type = MESSAGE_WIDE_PAGE});
    struct columba_future *put = columba_row_put(client, &write, NULL);
    struct columba_future *removed = columba_row_delete_range(client, &all, NULL);
    assert_true(columba_future_stamp(put) == 0 && columba_future_stamp(removed) == 0);
    assert_true(columba_future_stamp(done(put)) < columba_future_stamp(done(removed)));
    assert_true((columba_future_stamp(put) >> 16) + 600000 > fake_unix_ms());
    columba_future_destroy(put);
    columba_future_destroy(removed);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keys_have_limits),
        cmocka_unit_test(the_same_key_is_another_place_in_another_table),
        cmocka_unit_test(two_who_want_the_same_value_are_two),
        cmocka_unit_test(columns_have_limits),
        cmocka_unit_test(a_put_of_any_number_of_elements_is_too_large_and_not_out_of_memory),
        cmocka_unit_test(a_row_is_the_columns_it_has),
        cmocka_unit_test(a_scan_stays_in_its_range),
        cmocka_unit_test(a_write_has_one_stamp),
        cmocka_unit_test(a_write_behind_a_purge_is_stamped_again_only_if_that_is_safe),
        cmocka_unit_test(a_range_is_removed_page_by_page_with_one_stamp),
        cmocka_unit_test(a_bound_without_its_length_removes_nothing),
        cmocka_unit_test(columns_without_their_count_are_not_taken_for_none),
        cmocka_unit_test(a_change_is_repeated_also_after_an_unknown_outcome),
        cmocka_unit_test(reads_and_writes_say_what_was_given),
        cmocka_unit_test(bounds_cursors_names_and_rows_may_be_as_long_as_is_said),
        cmocka_unit_test(a_value_is_unsure_only_where_an_answer_was_lost),
        cmocka_unit_test(an_empty_value_is_set_and_only_null_removes),
        cmocka_unit_test(rows_and_values_are_told_as_the_node_has_them),
        cmocka_unit_test(each_row_of_a_page_has_all_its_own_columns_whatever_their_bytes),
        cmocka_unit_test(the_longest_names_and_keys_count_up_to_their_last_byte),
        cmocka_unit_test(no_stamp_is_made_before_a_node_has_told_the_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
