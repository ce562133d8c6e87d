/*
 * Part of test_programs: files of keys, archives, and what is shown of conversations and values.
 */
#include "commands_world.h"

#include <sys/stat.h>

#include "base/data_keys.h"

static const char *text_of(const char *path)
{
    static char text[DATA_KEYS_TEXT_MAX_BYTES];
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    text[fread(text, 1, sizeof(text) - 1, file)] = '\0';
    fclose(file);
    return text;
}

/* With one sentence, and no result. */
static void failed(int code, const char *sentence)
{
    ended(code, 2, sentence);
    assert_true(times_in(inside.err, "\n") == 1 && !inside.out[0]);
}

static void files_are_made_and_synced_at_a_path_that_is_long_and_no_text(void **state)
{
    (void)state;
    static const char *const rows[][2] = {{"keys init --in $AT", "cluster.key`}"},
                                          {"keys data --in $AT", "data.keys`,"},
                                          {"keys rotate data --in $AT", "data.keys`,"},
                                          {"keys issuer i --in $AT", "i.issuer`}"},
                                          {"keys revoke issuer i --in $AT", "cluster.revoked`}"},
                                          {"keys rotate --in $AT", "cluster.identity`]"},
                                          {"enrol $AT/key", "key`,"},
                                          {"keys service s --key $KEY --in $AT", "s.service`}"},
                                          {"enrol $AT/key $AT/s.service", "key`}"}};
    char at[1200] = "", key[65];
    while (strlen(at) < 1100) {
        strcat(at, "./");
    }
    assert_int_equal(mkdir(strcat(at, "\xff"), 0700), 0);
    setenv("AT", at, 1);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        fault_set("fsync", 0, 0);
        ended((rows[i][0][0] == 'e' ? command : ctl_command)("%s --format json", rows[i][0]), 0,
              rows[i][1]);
        assert_true(strstr(inside.out, "/\\\\xff/") && times_in(inside.out, "\n") == 1);
        assert_string_equal(strrchr(fault_synced(), '\xff'), "\xff ");
        assert_int_equal(times_in(inside.err, "\n"), i == 5);
        if (sscanf(inside.out, "%*[^,],`public_key`:`%64s", key) == 1) {
            setenv("KEY", key, 1);
        }
    }
    ended(ctl_command("keys list --in $AT"), 0, "\nservice s ");
    ended(command("export garden -o $AT/copy"), 0, "0 messages in 1 conversations\n");
    ended(command("verify $AT/copy"), 0, "");
}

static void the_id_that_is_told_is_that_of_the_new_key_up_to_the_last_that_nodes_take(void **state)
{
    (void)state;
    static struct data_keys keys;
    char id[DATA_KEY_ID_TEXT_BYTES], problem[DATA_KEYS_PROBLEM_BYTES];
    for (unsigned i = 2; i < DATA_KEYS_MAX; i++) {
        file_add("data.keys", "\n#%0150u\n%064u", i, i);
    }
    for (unsigned count = DATA_KEYS_MAX - 1; count <= DATA_KEYS_MAX; count++) {
        ended(ctl_command("keys rotate data --format json"), 0, "");
        assert_true(data_keys_parse(&keys, slice_of_text(text_of("data.keys")), problem));
        data_key_id_text(data_keys_newest(&keys)->id, id);
        assert_true(keys.count == count && strstr(inside.out, id));
    }
    failed(ctl_command("keys rotate data"), "./data.keys: ");
    assert_true(data_keys_parse(&keys, slice_of_text(text_of("data.keys")), problem));
}

static void whom_an_issuer_of_the_key_before_has_signed_for_is_listed_as_of_that_key(void **state)
{
    (void)state;
    ended(ctl_command("keys init"), 0, "");
    ended(ctl_command("keys list --format json"), 0, "{`identities`:[]}\n");
    ended(ctl_command("keys issuer data"), 0, "./data.issuer\n");
    ended(ctl_command("keys user 'a\tb.' --signer data.issuer"), 0, "");
    assert_int_equal(rename("a\tb..user", "aside"), 0);
    ended(ctl_command("keys rotate --overlap 36500 --format json"), 0, "valid until 2");
    assert_true(strtoull(strrchr(inside.out, ':') + 1, NULL, 10) / 86400000 >=
                fake_unix_ms() / 86400000 + 36499);
    assert_int_equal(rename("aside", "a.user"), 0);
    ended(ctl_command("keys list --format json"), 0, "`kind`:`user`,`signed_by`:`before`,");
    assert_int_equal(times_in(inside.out, "`expires_ms`:null,"), 2);
    assert_int_equal(times_in(inside.out, "`problem`:null}"), 2);
    file_add("cluster.revoked", "\n");
    ended(ctl_command("keys revoke user 'a b'"), 0, "./a b.user does not exist");
    assert_memory_equal(text_of("cluster.revoked"), "\nuser a b 1", 11);
    failed(ctl_command("keys rotate issuer a"), "with 'keys issuer a'");
    failed(ctl_command("keys rotate user a --signer a.user"), "cannot sign for a user");
    assert_true(unlink("cluster.key") == 0 && unlink("cluster.identity") == 0);
    file_add("cluster.key", "nonsense");
    file_add("cluster.identity", "nonsense");
    failed(ctl_command("keys rotate"), "./cluster.key: line 1");
    failed(ctl_command("keys node n"), "./cluster.key: line 1");
    failed(ctl_command("keys list"), "./cluster.identity: line 1");
}

static void an_identity_is_finished_whole_or_stays_as_it_was(void **state)
{
    (void)state;
    char before[200];
    ended(ctl_command("keys init"), 0, "");
    ended(command("enrol key"), 0, "");
    ended(ctl_command("keys user ada --key %.64s", inside.out), 0, "");
    snprintf(before, sizeof(before), "%.199s", text_of("key"));
    for (unsigned k = 1; k <= 6; k++) {
        fault_set("fopen open write fsync rename", k, EIO);
        failed(command("enrol key ada.user"), "Input/output error\n");
        assert_true(strcmp(text_of("key"), before) == 0 && access("key.new", F_OK) != 0);
    }
    fault_set("write", 1, FAULT_SHORT);
    failed(command("enrol new"), "new: No space left on device\n");
    assert_int_not_equal(access("new", F_OK), 0);
    file_add("other", "keys 1\nkeys 2\n# key 3\n");
    failed(command("enrol other ada.user"),
           "other: the file contains no key: create one with 'enrol other'");
    failed(command("enrol key -- -x"), "-x: No such file");
    const int room =
        COLUMBA_IDENTITY_TEXT_BYTES - (int)(strlen(before) + strlen(text_of("ada.user")));
    file_add("ada.user", "#%0*d", room - 3, 0);
    ended(command("enrol key ada.user"), 0, "key\n");
    assert_int_equal(strlen(text_of("key")), COLUMBA_IDENTITY_TEXT_BYTES - 1);
    file_add("again", "%s", before);
    file_add("ada.user", "0");
    failed(command("enrol again ada.user"), "too long for an identity\n");
}

static void an_archive_is_recovered_by_a_key_that_is_typed_and_not_without_one(void **state)
{
    (void)state;
    char key[72];
    ended(command("archive create alice -d a --format json"), 0, "`recovery_key`:`");
    ended(command("archive create alice -d a"), 0, "");
    assert_int_equal(sscanf(inside.out, "%71s", key), 1);
    failed(command("archive recover alice -d b"), "the recovery key is missing");
    inside.is_terminal = true;
    inside.typed = (const char *[]){key, NULL};
    ended(command("archive recover alice -d b --format json"), 0,
          "{`archive`:true,`loaded`:0,`unsaved`:0,`current`:true}");
    assert_string_equal(inside.err, "Recovery key: ");
    node->refused_type = MESSAGE_SYNC;
    fake_refuse(node, (struct message_status){.error = ERR_UNLINKED});
    failed(command("archive delete alice -d a"), "fetching new messages: UNLINKED");
    failed(command("archive key alice -d a"), "it does not keep the recovery key");
    failed(command("archive key alice -d b"), "it does not keep the recovery key");
}

#define LARGE UINT64_C(5000000000)

/* No two fields are alike, and no number fits 32 bits. */
static bool unlike_tell(struct fake_node *fake, const struct message *request,
                        struct message *answer)
{
    static struct message_member_row member = {.delivered_up_to = {{2}},
                                               .read_up_to = {{1}},
                                               .role = COLUMBA_ROLE_ADMIN,
                                               .joined_at_ms = 3 * LARGE};
    static struct message_device device = {.is_online = true};
    (void)fake;
    device.name = member.name = slice_of_text("ann");
    member.user = id_of_name(ID_USER, member.name);
    switch (request->type) {
    case MESSAGE_CONVERSATION_GET:
        *answer = (struct message){
            .type = MESSAGE_CONVERSATION,
            .conversation = {.conversation = request->conversation_get.conversation,
                             .name = slice_of_text("a"),
                             .created_at_ms = LARGE,
                             .membership_version = 2 * LARGE,
                             .is_channel = true,
                             .title = slice_of_text("T"),
                             .history = COLUMBA_HISTORY_FROM_START,
                             .may_send = 3,
                             .may_add = COLUMBA_WHO_ADMINS,
                             .retention_s = 3600 * 70001}};
        return true;
    case MESSAGE_MEMBERS_READ:
        *answer =
            (struct message){.type = MESSAGE_MEMBERS, .members = {.rows = &member, .row_count = 1}};
        return true;
    case MESSAGE_REGISTER_CHANGE:
        *answer =
            (struct message){.type = MESSAGE_REGISTER_STATE,
                             .register_state = {.revision = request->register_change.revision + 2,
                                                .value = slice_of("a\0b", 3),
                                                .is_set = true}};
        return true;
    case MESSAGE_DEVICES_READ:
        *answer =
            (struct message){.type = MESSAGE_DEVICES, .devices = {.rows = &device, .row_count = 1}};
        return true;
    default:
        *answer = (struct message){.type = MESSAGE_PRESENCE, .presence = {.seen_ms = 1000 * LARGE}};
        return request->type == MESSAGE_PRESENCE_READ;
    }
}

static void each_field_of_an_answer_is_shown_as_itself(void **state)
{
    (void)state;
    static const char *const words[] = {"conversation show a",
                                        "conversation members a",
                                        "conversation create a --by x y z --member w",
                                        "export a",
                                        "cas v x -r 5000000000",
                                        "devices ann",
                                        "presence ann"};
    char all[4096] = "";
    node->script = unlike_tell;
    setenv("TZ", "EAST-5", 1);
    tzset();
    for (size_t i = 0; i < 2 * COUNT_OF(words); i++) {
        ended(command("%s --format %s", words[i / 2], i % 2 ? "json" : "text"), i / 2 == 4 ? 2 : 0,
              "");
        strcat(strcat(all, inside.err), inside.out);
    }
    unsetenv("TZ");
    tzset();
    assert_string_equal(
        all, "a\n"
             "id       60b9bb1f-0000-0b06-cba8-922449e3ed44\n"
             "kind     by members, a channel\n"
             "created  1970-02-27 20:53:20Z\n"
             "title    T\n"
             "history  from start\n"
             "send     other\n"
             "add      admins\n"
             "kept     70001h\n"
             "{`conversation`:`a`,`id`:`60b9bb1f-0000-0b06-cba8-922449e3ed44`,`kind`:`by "
             "members`,`created_at_ms`:5000000000,`membership_version`:10000000000,`is_channel`:"
             "true,`title`:`T`,`history`:`start`,`may_send`:`other`,`may_add`:`admins`,`retention_"
             "s`:252003600}\n"
             "ann\n"
             "{`conversation`:`a`,`members`:[{`name`:`ann`,`id`:`9da73efd-0000-f446-3787-"
             "97eef2ed8957`,`read_up_to`:`01000000-0000-0000-0000-000000000000`,`role`:`admin`,`"
             "joined_at_ms`:15000000000}]}\n"
             "60b9bb1f-0000-0b06-cba8-922449e3ed44\n"
             "{`conversation`:`a`,`id`:`60b9bb1f-0000-0b06-cba8-922449e3ed44`,`members_given`:3,`"
             "is_channel`:true}\n"
             "{`conversation`:`a`,`created_at_ms`:5000000000,`members`:[{`name`:`ann`,`read_up_to`:"
             "`01000000-0000-0000-0000-000000000000`}],`members_are_all`:true,`title`:`T`}\n"
             "{`conversation`:`a`,`created_at_ms`:5000000000,`members`:[{`name`:`ann`,`read_up_to`:"
             "`01000000-0000-0000-0000-000000000000`}],`members_are_all`:true,`title`:`T`}\n"
             "columba: not changed: it has revision 5000000002, not 5000000000\n"
             "5000000002\ta\\x00b\n"
             "{`name`:`v`,`revision`:5000000002,`changed`:false,`text`:`a\\u0000b`}\n"
             "ann  online\n"
             "{`user`:`ann`,`devices`:[{`device`:`ann`,`online`:true,`last_seen_ms`:null}]}\n"
             "last seen 2128-06-11 08:53:20Z\n"
             "{`user`:`ann`,`online`:false,`last_seen_ms`:5000000000000}\n");
}

static void conversations_are_listed_by_their_whole_names(void **state)
{
    (void)state;
    conversation_name("gar");
    ended(command("conversation list ann"), 0, "gar\ngarden\n");
    conversation_name("Z");
    conversation_name("gap");
    ended(command("conversation list ann --format json"), 0, "[`Z`,`gap`,`gar`,`garden`]}\n");
}

static void only_a_plain_deletion_or_edit_of_the_encrypted_message_is_refused(void **state)
{
    (void)state;
    char ids[3][ID_TEXT_BYTES];
    for (unsigned i = 0; i < 3; i++) {
        file_add("log", "{`conversation`:`garden`,`sender`:`a`,`ts_ms`:5,`text`:``,`type`:%d}\n",
                 i == 1 ? 9 : 7);
    }
    ended(command("import log"), 0, "");
    for (unsigned i = 0; i < 3; i++) {
        LOCKED(id_to_text(&node->rows[i].message, ids[i]));
        ended(command("pin --from a --to garden --message %s", ids[i]), 0, "");
        ended(command("delete --from a --to garden --message %s", ids[i]), i == 1 ? 0 : 2, "");
    }
    ended(command("edit x --from a --to garden --message %s", ids[0]), 2, "this edit is not");
    assert_int_equal(node->asked[MESSAGE_CHANGE], 4);
}

static void a_word_of_a_command_is_taken_neither_by_its_beginning_nor_with_more(void **state)
{
    (void)state;
    static const char *const rows[][3] = {
        {"conversation", "create", "c a"},
        {"conversation", "title", "c t"},
        {"conversation", "set", "c --may-add all"},
        {"conversation", "leave", "c --by a"},
        {"column --from a --to c --message " SOME_ID, "set", "a b"},
        {"column --from a --to c --message " SOME_ID, "remove", "a"},
        {"import x --format", "irc", ""},
        {"import x --format", "text", ""},
        {"verify x --format", "json", ""},
        {"keys", "init", ""},
        {"keys", "list", ""},
        {"keys", "data", ""},
        {"keys", "rotate", ""},
        {"keys", "revoke", "user a"},
        {"keyspace", "list", ""},
        {"keyspace", "create", "k"},
        {"keyspace", "alter", "k --retention 1d"},
        {"keyspace", "describe", "k"},
        {"keyspace", "drop", "k --yes-drop k"},
        {"snapshot", "create", ""},
        {"snapshot", "list", ""},
        {"snapshot", "delete", "s"},
        {"backup", "verify", ""},
        {"topology", "abort", ""},
        {"topology", "wait", ""}};
    for (size_t i = 0; i < 2 * COUNT_OF(rows); i++) {
        const char *const *row = rows[i / 2];
        ended((i / 2 < 9 ? command : ctl_command)("%s %.*s%s %s", row[0],
                                                  (int)(strlen(row[1]) - i % 2), row[1],
                                                  i % 2 ? "" : "s", row[2]),
              1, "usage: ");
        assert_true(times_in(inside.err, "usage: ") == 1 && !inside.out[0]);
    }
    assert_int_equal(node->asked[MESSAGE_HELLO], 0);
}

static void the_first_thing_that_is_wrong_is_said_and_ends_it(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"token a --issuer x --minutes 0 --days 0", "--minutes must be a number"},
        {"token a --minutes 0", "--issuer FILE is missing"},
        {"enrol a b --token t --user u", "not both"},
        {"enrol a b --user u", "--user applies only with --token"},
        {"enrol a --token columba-token", "a token begins with"},
        {"import x --rate 0 --devices 0", "--rate must be a number"},
        {"import x --rate 1 --devices 1 --dry-run", "--rate applies only with --live"},
        {"import x --format xml --format tsv --timezone no", "no format 'xml'"},
        {"verify x --timezone Europe/../UTC --date no", "no zone"},
        {"verify x --date 2023-02-29", "invalid date"},
        {"pin --from a --to c --message x --change y", "--message: 'x'"},
        {"react x", "--from is missing"},
        {"react x --from a", "--to is missing"},
        {"cas v x --remove", "not both"},
        {"cas v ''", "a change needs"},
        {"contacts a ban --strangers", "expected USER"},
        {"conversation members", "NAME is missing"},
        {"conversation leave c d --by a", "leave NAME --by"},
        {"chat a -d b --secure --plain", "not both"},
        {"archive sync a b", "'sync': unknown sub-command or wrong number"},
        {"keys node n --key 00 --days 0", "--days must be a number"},
        {"keys list --days 1", "when creating an identity"},
        {"keys rotate data --key 00", "only to a named identity"},
        {"keys revoke node n --key 00", "node's key is always generated"},
        {"keys revoke node ../n", "expected one NAME"},
        {"keys revoke --overlap 1", "--overlap applies only to"},
        {"keys rotate --overlap x", "must be a number"},
        {"keyspace drop k --replication dc1=1 --yes-drop k", "apply only to create"},
        {"keyspace drop k --yes-drop K", "--yes-drop k\n"},
        {"backup a b", "or backup verify DIR"},
        {"repair --dry-run", "unknown option"},
        {"decommission --accept-data-loss", "unknown option"},
        {"getendpoints user", "an argument is missing"},
        {"tasks", "an argument is missing"}};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        ended((i < 20 ? command : ctl_command)("%s", rows[i][0]), 1, rows[i][1]);
        assert_true(times_in(inside.err, i < 20 ? "columba: " : "columbactl: ") == 1 &&
                    !inside.out[0]);
    }
    assert_int_equal(node->asked[MESSAGE_HELLO], 0);
}

int commands_kept_tests(void)
{
    const struct CMUnitTest tests[] = {
        COMMANDS_TEST(files_are_made_and_synced_at_a_path_that_is_long_and_no_text),
        COMMANDS_TEST(the_id_that_is_told_is_that_of_the_new_key_up_to_the_last_that_nodes_take),
        COMMANDS_TEST(whom_an_issuer_of_the_key_before_has_signed_for_is_listed_as_of_that_key),
        COMMANDS_TEST(an_identity_is_finished_whole_or_stays_as_it_was),
        COMMANDS_TEST(an_archive_is_recovered_by_a_key_that_is_typed_and_not_without_one),
        COMMANDS_TEST(each_field_of_an_answer_is_shown_as_itself),
        COMMANDS_TEST(conversations_are_listed_by_their_whole_names),
        COMMANDS_TEST(only_a_plain_deletion_or_edit_of_the_encrypted_message_is_refused),
        COMMANDS_TEST(a_word_of_a_command_is_taken_neither_by_its_beginning_nor_with_more),
        COMMANDS_TEST(the_first_thing_that_is_wrong_is_said_and_ends_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
