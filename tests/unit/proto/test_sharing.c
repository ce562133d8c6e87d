/* Rows and values outside conversations: what users share follows from the name. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "proto/pair.h"
#include "proto/request.h"
#include "proto/file_rows.h"
#include "proto/sharing.h"

#define NAME(text) slice_of(text, sizeof(text) - 1)

static struct id ada, bob;

static int setup(void **state)
{
    (void)state;
    ada = id_of_name(ID_USER, NAME("ada"));
    bob = id_of_name(ID_USER, NAME("bob"));
    return 0;
}

static void an_applications_own_are_its_services(void **state)
{
    (void)state;
    static const char *const names[] = {"leader", "ml", "MLS x", "scores", ""};
    for (unsigned i = 0; i < sizeof names / sizeof *names; i++) {
        struct id id = sharing_id(ID_REGISTER, slice_of_text(names[i]));
        assert_false(sharing_may_read(&id));
        assert_false(sharing_may_write(&id, &ada));
    }
}

static void of_a_group_the_id_alone_keeps_nobody_out(void **state)
{
    (void)state;
    struct id epoch = sharing_id(ID_REGISTER, NAME("mls epoch 1 2"));
    struct id other = sharing_id(ID_REGISTER, NAME("mls epoch 1 3"));
    assert_true(sharing_may_read(&epoch) && sharing_may_write(&epoch, &ada));
    assert_false(id_equal(&epoch, &other));
}

static void keys_are_published_by_whose_they_are(void **state)
{
    (void)state;
    struct id devices = sharing_id(ID_WIDE, NAME("mls devices\0ada"));
    struct id packages = sharing_id(ID_WIDE, NAME("mls packages\0ada\0phone"));
    struct id laptop = sharing_id(ID_WIDE, NAME("mls packages\0ada\0laptop"));
    const struct id *owned[] = {&devices, &packages, &laptop};
    for (unsigned i = 0; i < 3; i++) {
        assert_true(sharing_may_read(owned[i]));
        assert_true(sharing_may_write(owned[i], &ada));
        assert_false(sharing_may_write(owned[i], &bob));
    }
    assert_false(id_equal(&packages, &laptop));
    assert_false(id_equal(&packages, &devices));
}

static void a_roster_is_written_by_whose_it_is(void **state)
{
    (void)state;
    char name[64] = "mls roster ";
    id_to_text(&ada, name + strlen(name));
    struct id roster = sharing_id(ID_REGISTER, slice_of_text(name));
    assert_true(sharing_may_read(&roster));
    assert_true(sharing_may_write(&roster, &ada));
    assert_false(sharing_may_write(&roster, &bob));
    for (unsigned i = 0; i < 12; i++) {
        struct id alike = ada;
        alike.bytes[i] ^= 1;
        assert_false(sharing_may_write(&roster, &alike));
    }
    struct id nobodys = sharing_id(ID_REGISTER, NAME("mls roster ada"));
    assert_false(sharing_may_write(&nobodys, &ada));
    strcat(name, "0");
    nobodys = sharing_id(ID_REGISTER, slice_of_text(name));
    assert_false(sharing_may_write(&nobodys, &ada));
}

static void a_name_counts_whole_and_for_its_own_id_only(void **state)
{
    (void)state;
    struct id club = id_of_name(ID_CONVERSATION, NAME("club")), found;
    char name[64] = "mls epoch ";
    id_to_text(&club, name + strlen(name));
    struct sharing_place place = {.kind = ID_REGISTER, .name = slice_of_text(name)};
    place.id = sharing_id(ID_REGISTER, place.name);
    id_keyspace_set(&place.id, 7);
    id_keyspace_set(&club, 7);
    assert_int_equal(sharing_writers_of(&place, &found), WRITERS_MEMBERS);
    assert_true(id_equal(&found, &club));

    place.name = NAME("mls claims anybody");
    assert_int_equal(sharing_writers_of(&place, &found), WRITERS_NONE);
    for (size_t size = 0; size < strlen(name); size++) {
        place.name = slice_of(name, size);
        place.id = sharing_id(ID_REGISTER, place.name);
        assert_int_equal(sharing_writers_of(&place, &found), WRITERS_NONE);
    }
}

static void is_no_users_and_not(struct id id, struct id other, uint16_t keyspace)
{
    assert_false(sharing_may_read(&id) || sharing_may_write(&id, &ada) || sharing_needs_name(&id));
    assert_false(id_equal(&id, &other));
    assert_int_equal(id_keyspace(&id), keyspace);
}

static void tokens_makers_and_rows_have_a_register_each(void **state)
{
    (void)state;
    const uint8_t key[32] = {1}, other_key[32] = {[31] = 1};
    struct id one = ada, other = bob;
    id_keyspace_set(&one, 7);
    id_keyspace_set(&other, 7);
    is_no_users_and_not(sharing_token_id(key), sharing_token_id(other_key), 0);
    is_no_users_and_not(sharing_maker_id(&one), sharing_maker_id(&other), 7);
    is_no_users_and_not(sharing_row_id(&one, NAME("a")), sharing_row_id(&other, NAME("a")), 7);
    is_no_users_and_not(sharing_row_id(&one, NAME("a")), sharing_row_id(&one, NAME("b")), 7);
    /* Nor does an application's register meet a row's by its name. */
    struct id partition;
    memcpy(partition.bytes, "sixteen letters.", ID_BYTES);
    struct id named = sharing_id(ID_REGISTER, NAME("sixteen letters.a"));
    id_keyspace_set(&named, id_keyspace(&partition));
    is_no_users_and_not(sharing_row_id(&partition, NAME("a")), named, id_keyspace(&partition));
}

static struct sharing_place table(struct slice name, struct slice row)
{
    return (struct sharing_place){ID_WIDE, sharing_id(ID_WIDE, name), name, row};
}

static bool may_write(struct file_row row, const struct id *user)
{
    uint8_t name[FILE_PARTITION_NAME_BYTES];
    const struct sharing_place place =
        table(file_partition_name(&row, name), slice_of(row.key, row.key_bytes));
    struct id found;
    return sharing_is_private(&place, user) || sharing_writers_of(&place, &found) != WRITERS_NONE;
}

static bool may_read(struct file_row row, const struct id *user)
{
    uint8_t name[FILE_PARTITION_NAME_BYTES];
    const struct sharing_place place =
        table(file_partition_name(&row, name), slice_of(row.key, row.key_bytes));
    struct id found;
    return sharing_readers_of(&place, user, &found) != READERS_NOT_THIS_USER;
}

static void a_user_has_only_their_own_rows_about_files(void **state)
{
    (void)state;
    const struct file_id file = {.owner = ada, .file = {{7}}};
    const struct file_row forward =
        file_reference_row(&file, &(struct file_reference){.author = bob});
    assert_true(may_write(file_ledger_row(&file, true), &ada));
    assert_false(may_write(file_ledger_row(&file, false), &ada));
    assert_false(may_write(file_ledger_row(&file, true), &bob));
    assert_true(may_read(file_ledger_row(&file, false), &ada));
    assert_false(may_read(file_ledger_row(&file, true), &bob));
    assert_true(may_write(forward, &bob));
    assert_false(may_write(forward, &ada) || may_read(forward, &ada) || may_read(forward, &bob));
    assert_true(may_write(file_check_row(&file, 1, &ada), &ada));
    assert_false(may_write(file_check_row(&file, 1, &ada), &bob));
    assert_false(may_read(file_check_row(&file, 1, &ada), &ada));
}

static void a_declaration_has_no_key_hash_name_or_type(void **state)
{
    (void)state;
#define FILE_URL "columba-file:nodes/000102030405060708090a0b0c0d0e0f?"
    const struct slice url = NAME(FILE_URL "key=aa&hash=bb&bytes=12&owner=ad%61&name=x&type=y");
    char declaration[200];
    struct file_address file;
    assert_true(file_declaration_make(url, declaration));
    assert_string_equal(declaration, FILE_URL "bytes=12&owner=ad%61");
    assert_true(file_is_declaration(slice_of_text(declaration)) && !file_is_declaration(url));
    assert_true(file_address_read(slice_of_text(declaration), &file));
    assert_true(id_equal(&file.key.owner, &ada) && file.key.file.bytes[15] == 15 &&
                file.bytes == 12);
    assert_false(file_address_read(NAME(FILE_URL "bytes=1x&owner=ada"), &file));
    assert_false(file_address_read(NAME(FILE_URL "bytes=1&owner=a%00"), &file));
    assert_false(file_address_read(NAME("columba-file:nodes/00?bytes=1&owner=ada"), &file));
}

static void welcomes_and_hidings_are_read_by_their_user(void **state)
{
    (void)state;
    const struct sharing_place places[] = {table(NAME("mls welcomes\0ada\0phone"), NAME("")),
                                           table(NAME("mls hidings\0ada"), NAME(""))};
    struct id found;
    for (unsigned i = 0; i < 2; i++) {
        assert_true(sharing_needs_name(&places[i].id));
        assert_int_equal(sharing_readers_of(&places[i], &ada, &found), READERS_THIS_USER);
        assert_int_equal(sharing_readers_of(&places[i], &bob, &found), READERS_NOT_THIS_USER);
        assert_int_equal(sharing_is_private(&places[i], &ada), i == 1);
        assert_false(sharing_is_private(&places[i], &bob));
        struct sharing_place there = places[i];
        struct id namesake = ada;
        id_keyspace_set(&there.id, 7);
        id_keyspace_set(&namesake, 7);
        assert_int_equal(sharing_readers_of(&there, &namesake, &found), READERS_THIS_USER);
        assert_int_equal(sharing_readers_of(&there, &ada, &found), READERS_NOT_THIS_USER);
    }
    const struct sharing_place others[] = {table(NAME("mls hidings\0sixteen letters."), NAME("")),
                                           table(NAME("scores\0sixteen letters."), NAME(""))};
    for (unsigned i = 0; i < 2; i++) { /* though they go on like a group's id */
        assert_int_equal(sharing_writers_of(&others[i], &found), WRITERS_NONE);
        assert_int_equal(sharing_readers_of(&others[i], &ada, &found), READERS_NOT_THIS_USER);
    }
}

static void a_groups_rows_begin_with_its_whole_id(void **state)
{
    (void)state;
    const struct slice id = NAME("sixteen letters.");
    struct sharing_place place = table(NAME("mls welcomes\0ada"), id);
    struct id found;
    assert_int_equal(sharing_writers_of(&place, &found), WRITERS_MEMBERS);
    assert_memory_equal(found.bytes, id.data, ID_KEYSPACE_OFFSET);
    place.row.size--;
    assert_int_equal(sharing_writers_of(&place, &found), WRITERS_NONE);
    const struct id shortest = sharing_id(ID_REGISTER, NAME("mls "));
    assert_true(sharing_needs_name(&shortest));
}

static void a_table_that_only_begins_like_a_special_one_is_its_groups(void **state)
{
    (void)state;
    const struct slice names[] = {NAME("mls hidings2\0sixteen letters."),
                                  NAME("mls welcomes2\0sixteen letters."),
                                  NAME("mls claims x\0sixteen letters.")};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const struct sharing_place place = table(names[i], NAME(""));
        struct id found;
        assert_int_equal(sharing_writers_of(&place, &found), WRITERS_MEMBERS);
        assert_int_equal(sharing_readers_of(&place, &ada, &found), READERS_MEMBERS);
    }
}

static void a_user_asks_in_nobody_elses_name(void **state)
{
    (void)state;
    const struct id adas = sharing_id(ID_WIDE, NAME("mls devices\0ada")), nobody = {{0}};
    const struct {
        struct message request;
        bool may_bob;
    } cases[] = {
        {{.type = MESSAGE_INBOX_READ, .inbox_read = {.user = ada}}, false},
        {{.type = MESSAGE_TYPING, .typing = {.from = NAME("ada")}}, false},
        {{.type = MESSAGE_HISTORY_READ, .history_read = {.reader = ada}}, false},
        {{.type = MESSAGE_HISTORY_READ}, true},
        {{.type = MESSAGE_WIDE_READ, .wide_read = {.partition = adas}}, true},
        {{.type = MESSAGE_WIDE_WRITE, .wide_write = {.partition = adas}}, false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_true(request_may(&cases[i].request, &ada));
        assert_int_equal(request_may(&cases[i].request, &bob), cases[i].may_bob);
    }
    const struct id nameless = id_of_name(ID_USER, NAME(""));
    assert_false(request_may(&(struct message){.type = MESSAGE_TYPING}, &nameless));
    assert_false(request_may(&(struct message){.type = MESSAGE_TYPING}, &nobody));
}

static void claims_are_everybodys_and_a_name_opens_no_other_place(void **state)
{
    (void)state;
    struct sharing_place place = {.kind = ID_REGISTER, .name = NAME("mls claims x")};
    struct id found = ada;
    found.bytes[ID_BYTES - 1] = SHARED_WITH_NOBODY; /* it only begins like her own */
    assert_false(sharing_may_write(&found, &ada));
    place.id = sharing_id(ID_REGISTER, place.name);
    assert_int_equal(sharing_writers_of(&place, &found), WRITERS_CLAIMANTS);
    assert_int_equal(sharing_readers_of(&place, &bob, &found), READERS_THIS_USER);
    place = table(NAME("mls hidings\0ada"), NAME(""));
    place.name = NAME("mls hidings\0bob");
    assert_false(sharing_is_private(&place, &bob));
    assert_int_equal(sharing_readers_of(&place, &bob, &found), READERS_NOT_THIS_USER);
    place = table(NAME("mls commits\0fifteen letters"), NAME(""));
    assert_int_equal(sharing_writers_of(&place, &found), WRITERS_NONE);
    found = sharing_id(ID_REGISTER, slice_of("mls ", 3));
    assert_false(sharing_may_read(&found));
}

/* They are stored under these ids. */
static void the_registers_of_tokens_makers_and_rows_keep_their_names(void **state)
{
    (void)state;
    const struct id zero = {{0}};
    const struct id ids[][2] = {
        {sharing_token_id((uint8_t[32]){0}),
         sharing_id(ID_REGISTER, slice_of((char[38]){"token"}, 38))},
        {sharing_maker_id(&zero), sharing_id(ID_REGISTER, slice_of((char[22]){"maker"}, 22))},
        {sharing_row_id(&zero, NAME("\0")),
         sharing_id(ID_REGISTER, slice_of((char[21]){"row"}, 21))}};
    for (size_t i = 0; i < 3; i++) {
        assert_true(id_equal(&ids[i][0], &ids[i][1]));
    }
}

static void what_is_no_request_or_names_nobody_is_no_users(void **state)
{
    (void)state;
    assert_false(request_may(&(struct message){.type = MESSAGE_STATUS}, &ada));
    assert_false(request_may(&(struct message){.type = MESSAGE_SEND}, &ada));
    assert_string_equal(message_type_name(255), "UNKNOWN");
    assert_false(pair_is_named(slice_of("direct:", 6)));
    assert_int_equal(pair_other(NAME("garden:ada,bob"), NAME("ada")).size, 0);
    assert_int_equal(pair_other(NAME("direct:ada"), NAME("ada")).size, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_applications_own_are_its_services),
        cmocka_unit_test(of_a_group_the_id_alone_keeps_nobody_out),
        cmocka_unit_test(a_name_counts_whole_and_for_its_own_id_only),
        cmocka_unit_test(keys_are_published_by_whose_they_are),
        cmocka_unit_test(a_roster_is_written_by_whose_it_is),
        cmocka_unit_test(tokens_makers_and_rows_have_a_register_each),
        cmocka_unit_test(a_user_has_only_their_own_rows_about_files),
        cmocka_unit_test(a_declaration_has_no_key_hash_name_or_type),
        cmocka_unit_test(welcomes_and_hidings_are_read_by_their_user),
        cmocka_unit_test(a_groups_rows_begin_with_its_whole_id),
        cmocka_unit_test(a_table_that_only_begins_like_a_special_one_is_its_groups),
        cmocka_unit_test(a_user_asks_in_nobody_elses_name),
        cmocka_unit_test(claims_are_everybodys_and_a_name_opens_no_other_place),
        cmocka_unit_test(the_registers_of_tokens_makers_and_rows_keep_their_names),
        cmocka_unit_test(what_is_no_request_or_names_nobody_is_no_users),
    };
    return cmocka_run_group_tests(tests, setup, NULL);
}
