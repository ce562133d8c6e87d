/*
 * Part of test_programs: what commands are made of: messages, readers, secrets and their files.
 */
#include "commands_world.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/stat.h>

#include "tools/common/clients.h"
#include "tools/columba/columba_commands.h"
#include "tools/columbactl/identity_file.h"
#include "tools/import/json_walk.h"
#include "tools/import/line_reader.h"
#include "tools/import/name_index.h"
#include "tools/columba/encryption/secure_device.h"
#include "tools/columba/devices/store_secret.h"
#include "tests/unit/support/trust_cast.h"
#include "tests/unit/support/wrap.h"

static struct tool tool;
static FILE *streams[2];

/* Until tool_end both streams go where those of commands do. */
static void tool_begin(bool is_json)
{
    tool = (struct tool){.program = "p", .is_json = is_json};
    streams[0] = stdout;
    streams[1] = stderr;
    inside.out[0] = inside.err[0] = '\0';
    stdout = fmemopen(inside.out, INSIDE_BYTES, "w");
    stderr = fmemopen(inside.err, INSIDE_BYTES, "w");
}

static void tool_end(void)
{
    tool_clear(&tool);
    fclose(stdout);
    fclose(stderr);
    stdout = streams[0];
    stderr = streams[1];
}

/* What a call gives, made by a tool of its own. */
static bool outcome;
#define WITH_TOOL(call) (tool_begin(false), outcome = (call), tool_end(), outcome)

/* ---- messages and options ---- */

static void programs_get_the_first_reason_and_one_even_where_none_was_said(void **state)
{
    (void)state;
    static const char *const texts[] = {"see standard error for details", "out of memory",
                                        "out of memory"};
    for (size_t said = 0; said < 3; said++) {
        tool_begin(true);
        const bool has_waited = said > 0 && tool_wait(&tool, NULL, "waiting");
        if (said > 1) {
            tool_say(&tool, "and what helps");
        }
        tool_print_failure(&tool, TOOL_FAILED);
        tool_print_failure(&tool, TOOL_FAILED);
        tool_end();
        char expected[128];
        snprintf(expected, sizeof(expected), "{\"error\":{\"code\":\"FAILED\",\"text\":\"%s\"}}\n",
                 texts[said]);
        assert_string_equal(inside.out, expected);
        assert_true(!has_waited && times_in(inside.err, "{\"program\":\"p\",") == said);
    }
    tool_begin(true);
    tool_say_error(
        &tool, "\xff",
        &(struct columba_error_info){.code = COLUMBA_ERROR_TIMEOUT, .retry_after_ms = 70000});
    tool_print_failure(&tool, TOOL_FAILED);
    tool_end();
    ended(0, 0, "\"text\":\"the replicas did not answer in time\",\"doing\":\"\\\\xff\",");
    ended(0, 0, "TIMEOUT: the replicas did not answer in time\"}\n");
    ended(0, 0, "\"retry_after_ms\":70000}");
}

static void sentences_have_room_for_the_longest_names(void **state)
{
    (void)state;
    fake_refuse(node, (struct message_status){.error = ERR_FORBIDDEN, .text = slice_of_text("no")});
    ended(command("row get %0512d %0512d %0200d", 1, 2, 3), 2, "02: FORBIDDEN: no\n");
    ended(command("receipts garden %03000d", 1), 1, "01' is not a message id");
    ended(command("search alice x --store-key-file %03000d", 1), 2, "01: File name too long\n");
    ended(command("%03000d", 1), 1, "01'\n");
    ended(command("inbox alice one two"), 1, "unexpected argument 'one'");
    ended(command("ping --timeout 86400000"), 2, "");
    assert_int_equal(inside.timeout_ms, 86400000);
}

static void a_format_is_named_in_full_and_a_mistake_goes_before_help(void **state)
{
    (void)state;
    static const char *const wrong[] = {"--format jso ping",
                                        "--format jsons ping",
                                        "--format=jsons ping",
                                        "--format texts ping",
                                        "--version --timeout 0",
                                        "--help --nonsense",
                                        "ping --version --nonsense",
                                        "ping --help --timeout 0",
                                        "ping -n ' 1'",
                                        "ping -n 0x1",
                                        "cas a b -r ''"};
    for (size_t i = 0; i < COUNT_OF(wrong); i++) {
        ended(command("%s", wrong[i]), 1, " --help lists commands");
        assert_string_equal(inside.out, "");
    }
    ended(command("--format=json --nonsense"), 1, "{`error`:{`code`:`USAGE`");
    ended(command("--version ping"), 0, "columba ");
    ended(command("-h ping"), 0, "\nMessages:\n");
    assert_int_equal(node->asked[MESSAGE_HELLO], 0);
}

static void *nothing_allocate(size_t size)
{
    (void)size;
    return NULL;
}

static void without_memory_for_json_programs_still_get_an_error(void **state)
{
    (void)state;
    tool_begin(true);
    json_t *object = json_object();
    json_malloc_t allocate;
    json_free_t release;
    json_get_alloc_funcs(&allocate, &release);
    json_set_alloc_funcs(nothing_allocate, release);
    tool_print_json(&tool, object);
    json_set_alloc_funcs(allocate, release);
    tool_end();
    assert_string_equal(inside.out, "{\"error\":{\"code\":\"NO_MEMORY\"}}\n");
}

/* ---- readers ---- */

static void lines_of_any_length_are_handed_out_or_passed_over_and_all_are_counted(void **state)
{
    (void)state;
    static const size_t sizes[] = {
        3, 0, LINE_MAX_BYTES - 1, 1, LINE_MAX_BYTES, 0, 2 * LINE_MAX_BYTES + 5, 70000, 1};
    struct line_reader reader;
    char *line = malloc(3 * LINE_MAX_BYTES);
    size_t size;
    FILE *out = fopen("lines", "w");
    for (size_t i = 0; i < COUNT_OF(sizes); i++) {
        fputs(i > 0 ? "\n" : "", out);
        fwrite(memset(line, 'a' + (int)i, sizes[i]), 1, sizes[i], out);
    }
    fclose(out);
    free(line);
    assert_int_equal(line_reader_open(&reader, "lines"), 0);
    for (size_t i = 0; i < COUNT_OF(sizes); i++) {
        const bool fits = sizes[i] < LINE_MAX_BYTES;
        assert_int_equal(line_reader_next(&reader, &line, &size), fits ? LINE_OK : LINE_TOO_LONG);
        assert_int_equal(reader.number, i + 1);
        assert_true(!fits || (size == sizes[i] && line[size] == '\0' &&
                              strspn(line, (char[]){(char)('a' + i), '\0'}) == size));
    }
    for (unsigned again = 0; again < 2; again++) {
        assert_int_equal(line_reader_next(&reader, &line, &size), LINE_END);
    }
    line_reader_close(&reader);
}

/* All objects and arrays are entered by hand. */
static json_t *walked(struct json_walk *walk)
{
    const int byte = json_walk_peek(walk);
    bool is_first = true;
    if ((byte != '{' && byte != '[') || !json_walk_take(walk, (char)byte)) {
        return json_walk_value(walk);
    }
    json_t *whole = byte == '{' ? json_object() : json_array();
    for (json_t *key; byte == '{' && (key = json_walk_key(walk, &is_first)); json_decref(key)) {
        json_object_set_new(whole, json_string_value(key), walked(walk));
    }
    while (byte == '[' && json_walk_item(walk, &is_first)) {
        json_array_append_new(whole, walked(walk));
    }
    return whole;
}

/* It is what the parser makes of it at once. Why not, or "". */
static const char *walk_compare(int spaces, const char *text)
{
    static struct json_walk walk;
    unlink("json");
    file_add("json", "%*s%s", spaces, "", text);
    assert_true(json_walk_open(&walk, &(struct input_file){.path = "json"}));
    json_t *found = walked(&walk),
           *expected = json_load_file("json", JSON_ALLOW_NUL | JSON_DISABLE_EOF_CHECK, NULL);
    if (expected != NULL ? !json_equal(found, expected) || walk.has_failed
                         : !walk.has_failed || json_walk_peek(&walk) != -1) {
        fail_msg("%s", text);
    }
    json_decref(found);
    json_decref(expected);
    strcpy(inside.err, walk.source.problem);
    json_walk_close(&walk);
    return inside.err;
}

static void a_document_is_walked_as_it_would_be_parsed_whichever_byte_it_lacks(void **state)
{
    (void)state;
    static const char whole[] = "{`a`:[1,-2.5e3\t,true\r\n,[],{},`\\u0000ü`,null],`b`\n:\t{`c`:-"
                                "9223372036854775807},`d`:0 }";
    char text[sizeof(whole)];
    for (int at = 1; whole[at] != '\0'; at++) {
        snprintf(text, sizeof(text), "%.*s", at, whole);
        walk_compare(0, text);
        walk_compare(0, strcat(text, whole + at + 1));
    }
    for (int before_end = 1; before_end < 40; before_end += 9) {
        assert_string_equal(walk_compare((int)JSON_WALK_BYTES - before_end, whole), "");
    }
    assert_string_equal(walk_compare(0, "{1 :2}"), "the JSON document is invalid or truncated");
    assert_string_equal(walk_compare(0, "{x:2}"),
                        "the JSON document is invalid: invalid token near 'x'");
    assert_non_null(strstr(walk_compare(0, "{`\\x`:2}"), "is invalid: invalid escape"));
}

static void names_keep_their_numbers_while_they_become_many_and_memory_fails(void **state)
{
    (void)state;
    struct name_index index;
    struct arena arena;
    arena_init(&arena, memory_system(), 16 * MIB);
    name_index_init(&index, &arena);
    for (uint32_t i = 0; i < 6000; i++) {
        char name[32];
        uint32_t number = UINT32_MAX;
        snprintf(name, sizeof(name), "all begin the same %u", 3000 - i % 3000);
        for (unsigned k = 1; number == UINT32_MAX; k++) {
            fault_set(ALLOCATIONS, k, ENOMEM);
            const bool is_added = name_index_add(&index, name, &number);
            assert_true(is_added == (fault_end() == NULL) && is_added == (number != UINT32_MAX));
        }
        assert_true(number == i % 3000 && strcmp(index.names[number], name) == 0);
    }
    name_index_clear(&index);
    assert_true(index.count == 0 && index.names == NULL);
    arena_clear(&arena);
}

static unsigned turns_had[2]; /* their places stand for two clients */

WRAP(int, columba_dispatch, (struct columba_client * whose, int timeout_ms))
{
    for (size_t i = 0; i < COUNT_OF(turns_had); i++) {
        if ((void *)whose == &turns_had[i]) {
            turns_had[i]++;
            return 0;
        }
    }
    return __real_columba_dispatch(whose, timeout_ms);
}

static void a_busy_client_takes_no_turn_from_another(void **state)
{
    (void)state;
    struct clients clients = {.fd = epoll_create1(0)};
    const int ready[] = {eventfd(1, 0), eventfd(1, 0)};
    for (size_t i = 0; i < COUNT_OF(ready); i++) {
        epoll_ctl(clients.fd, EPOLL_CTL_ADD, ready[i],
                  &(struct epoll_event){EPOLLIN, {.ptr = &turns_had[i]}});
    }
    clients_dispatch(&clients, 0);
    close(ready[0]);
    close(ready[1]);
    close(clients.fd);
    assert_true(turns_had[0] == 1 && turns_had[1] == 1);
}

/* ---- identities ---- */

static bool visit_note(void *context, const char *path, enum certificate_kind kind,
                       const char *name)
{
    printf("%s %s %s;", path, certificate_kind_name(kind), name);
    return strcmp(name, context) != 0;
}

static void identities_are_found_by_their_last_ending_in_order_until_one_fails(void **state)
{
    (void)state;
    static const char *const files[] = {"z.user",     "a.user.node", ".node",      "node",
                                        "b.node.new", "m.issuer",    "cluster.key"};
    for (size_t i = 0; i < COUNT_OF(files); i++) {
        file_add(files[i], "x");
    }
    assert_true(WITH_TOOL(identity_file_each(&tool, NULL, visit_note, (char[]){""})));
    assert_string_equal(inside.out,
                        "./a.user.node node a.user;./m.issuer issuer m;./z.user user z;");
    assert_false(WITH_TOOL(identity_file_each(&tool, "./.", visit_note, (char[]){"m"})));
    assert_string_equal(inside.out, "././a.user.node node a.user;././m.issuer issuer m;");
    assert_false(WITH_TOOL(identity_file_each(&tool, "node", visit_note, NULL)));
    assert_string_equal(inside.err, "p: node: Not a directory\n");
    char name[NAME_MAX + 1], folder[PATH_MAX] = ".", path[PATH_MAX];
    snprintf(name, sizeof(name), "%0*d.user", NAME_MAX - 5, 7);
    file_add(name, "x");
    ended(WITH_TOOL(identity_file_each(&tool, NULL, visit_note, name)), true, "07;./a.user");
    memset(folder + 1, '/', PATH_MAX - 100);
    ended(WITH_TOOL(identity_file_each(&tool, folder, visit_note, name)), false,
          "/: the path is too long\n");
    assert_string_equal(inside.out, "");
    memset(folder + 1, '/', PATH_MAX - sizeof("./a.b"));
    assert_true(WITH_TOOL(identity_file_path(&tool, folder, "a", "b", path)));
    assert_false(WITH_TOOL(identity_file_path(&tool, folder, "a", "bc", path)));
}

static void file_is(const char *path, mode_t mode, const char *begin)
{
    char text[1024] = "";
    struct stat about;
    FILE *file = fopen(path, "r");
    assert_true(fread(text, 1, strlen(begin), file) > 0 && fstat(fileno(file), &about) == 0);
    fclose(file);
    assert_string_equal(text, begin);
    assert_int_equal(about.st_mode & 0777, mode);
}

static void a_file_says_what_it_is_and_only_one_without_a_secret_is_for_all(void **state)
{
    (void)state;
    const mode_t mask = umask(0);
    const struct identity cluster = trust_cluster(1);
    struct identity ada = trust_somebody(&cluster, CERTIFICATE_USER, "ada", 0);
    file_add("ada.new", "of a program that ended");
    for (unsigned secrets = 0; secrets < 3; secrets++) {
        ada.has_key = secrets == 1;
        ada.has_signing = secrets == 2;
        fault_set("write", 1, FAULT_SHORT);
        assert_true(WITH_TOOL(
            identity_file_write_somebody(&tool, "ada", CERTIFICATE_USER, "ada", &ada, true)));
        file_is("ada", secrets > 0 ? 0600 : 0644,
                secrets > 0 ? "# The user ada of a Columba cluster. Keep it secret: anyone"
                            : "# The user ada of a Columba cluster. Not secret: it is valid only");
    }
    assert_true(WITH_TOOL(identity_file_write_cluster(&tool, NULL, &cluster, false)));
    file_is("cluster.identity", 0644, "# The key that clients of this Columba cluster trust.");
    file_is("cluster.key", 0600, "# The key of a Columba cluster.");
    fault_set("write", 1, FAULT_SHORT);
    assert_true(WITH_TOOL(identity_file_write_text(&tool, "text", "in two halves", 0640, false)));
    ended(WITH_TOOL(identity_file_write_text(&tool, "text", "other", 0600, false)), false,
          "p: text: File exists: the file may be in use; move it away");
    fault_set("write", 1, FAULT_NOTHING);
    assert_false(WITH_TOOL(identity_file_write_text(&tool, "text", "other", 0600, true)));
    file_is("text", 0640, "in two halves");
    umask(mask);
}

/* ---- a device's files ---- */

static bool passphrase_is(const char *expected)
{
    return store_secret_read(&tool) && unlink("secret") == 0 &&
           store_secret_read(&tool) /* as of a pipe */ && tool.secret.key == NULL &&
           strcmp(tool.secret.passphrase, expected) == 0;
}

static void a_passphrase_is_all_of_its_line_and_is_read_once(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"x", "x"}, {" a\tb \n\r\n", " a\tb "}, {"a\rb", NULL}, {"\na", NULL}};
    setenv("COLUMBA_PASSPHRASE_FILE", "secret", 1);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        unlink("secret");
        file_add("secret", "%s", rows[i][0]);
        ended(WITH_TOOL(passphrase_is(rows[i][1] ? rows[i][1] : "")), rows[i][1] != NULL,
              rows[i][1] ? "" : "p: secret: the file must contain one line");
    }
    fault_set("strdup", 1, ENOMEM);
    ended(WITH_TOOL(store_secret_read(&tool)), false, "out of memory");
    unsetenv("COLUMBA_PASSPHRASE_FILE");
    struct tool_secret typed = {0};
    inside.is_terminal = true;
    inside.typed = (const char *[]){"y", NULL};
    assert_true(WITH_TOOL(secret_ask(&typed, "")) && strcmp(typed.passphrase, "y") == 0);
}

static const char *host_name; /* NULL: the machine's */

WRAP(int, gethostname, (char *out, size_t size))
{
    return host_name ? -((size_t)snprintf(out, size, "%s", host_name) >= size)
                     : __real_gethostname(out, size);
}

static void a_store_is_named_by_all_of_the_host_and_two_digits_for_an_odd_byte(void **state)
{
    (void)state;
    host_name = "workstation-2.example";
    char *device = command_device(&tool);
    host_name = NULL;
    char *path = command_store_path(&(struct tool){0}, "a\t0", device, false);
    assert_non_null(strstr(path, "/a%090/terminal%20of%20workstation-2%2Eexample"));
    free(path);
    free(device);
}

/* As over a network, where what was written may be refused as late as that. */
WRAP(int, fclose, (FILE * file))
{
    const int error = errno;
    const bool is_written =
        fileno(file) >= 0 && (fcntl(fileno(file), F_GETFL) & O_ACCMODE) != O_RDONLY;
    errno = error;
    const int result = __real_fclose(file);
    return is_written && fault_comes("fclose") ? EOF : result;
}

static void a_file_that_cannot_be_closed_is_not_written(void **state)
{
    (void)state;
    ended(command("send --from bob --to garden x"), 0, "");
    fault_set("fclose", 1, EDQUOT);
    ended(command("export garden -o copy"), 2, "copy is not written");
    fault_set("fclose", 1, EDQUOT);
    ended(ctl_command("keys revoke user ada --in ."), 2, "cluster.revoked: Disk quota exceeded");
}

static void all_files_of_both_devices_are_sealed_up_to_the_first_that_cannot_be(void **state)
{
    (void)state;
    char host[100] = "", *device = command_device(&tool);
    gethostname(host, sizeof(host) - 1);
    assert_true(strncmp(device, "terminal of ", 12) == 0 && strcmp(device + 12, host) == 0);
    const char *const devices[] = {device, SECURE_DEVICE_DEFAULT};
    for (size_t i = 0; i < 4; i++) {
        char *store = command_store_path(&(struct tool){0}, "alice", devices[i / 2], true);
        ended(command("secure refused u%zu --keys %s%s", i, store, i % 2 ? ".keys" : ""), 0, "");
        free(store);
    }
    free(device);
    file_add("key", "%064d", 1);
    file_add("other", "%064d", 2);
    file_add("short", "%062d", 2);
    ended(command("seal alice --store-key-file key --new-store-key-file short"), 2,
          "columba: short: a key must be");
    ended(command("seal alice --new-store-key-file key --new-passphrase-file key"), 2, "not both");
    ended(command("seal alice --new-store-key-file key --format json"), 0, "secure%20terminal`,`");
    assert_true(times_in(inside.out, "/alice/") == 4 && times_in(inside.out, ".keys`") == 2 &&
                !inside.err[0]);
    ended(command("seal alice --store-key-file other --new-store-key-file other"), 2,
          "wrong store key");
    assert_true(times_in(inside.err, "\n") == 1 && !inside.out[0]);
    ended(command("secure refused alice --keys \xff"), 0, "");
    ended(command("seal alice --store \xff --new-store-key-file key --format json"), 0,
          "{`sealed`:[`\\\\xff`]}");
    fault_set("open_memstream", 1, ENOMEM);
    ended(command("seal alice -d phone"), 2, "has no files yet");
}

static void a_device_that_is_not_linked_names_the_first_that_is(void **state)
{
    (void)state;
    char digits[64];
    ended(command("secure devices alice -d first"), 0, "");
    ended(command("secure unlink alice first -d phone"), 2, "with its name: --device 'first'\n");
    assert_int_equal(times_in(inside.err, "\n"), 1);
    ended(command("secure devices alice -d phone --format json"), 0, "`digits`");
    assert_int_equal(sscanf(strstr(inside.out, "`digits`"), "`digits`:`%63[^`]", digits), 1);
    ended(command("secure link alice phone '%s' -d first --format json", digits), 0,
          "`linked`:true");
    ended(command("secure refused alice -d watch --keys watch"), 0, " --device 'first'\n");

    sqlite3 *database;
    assert_int_equal(sqlite3_open("watch", &database), SQLITE_OK);
    assert_int_equal(
        sqlite3_exec(database,
                     "INSERT INTO refusals (kind, number, mark, at_s) VALUES (7, 70000, x'00', 61)",
                     NULL, NULL, NULL),
        SQLITE_OK);
    sqlite3_close(database);
    ended(command("secure refused alice -d watch --keys watch"), 0, "\n 70000 withheld ");
    ended(0, 0, "Most recent: 1970-01-01 00:01:01Z\n");
    ended(command("secure refused alice -d watch --keys watch --format json"), 0,
          "`withheld`:70000,`last_ms`:61000}");
}

static void an_encrypted_message_and_its_changes_are_told_by_the_ids_that_nodes_have(void **state)
{
    (void)state;
    char id[ID_TEXT_BYTES], change[ID_TEXT_BYTES], expected[128];
    struct id sent;
    ended(command("secure devices bob"), 0, "");
    ended(command("secure send alice garden x --format json"), 0, "");
    LOCKED(sent = node->rows[node->row_count - 1].message);
    id_to_text(&sent, id);
    snprintf(expected, sizeof(expected), "`ts_ms`:%ju}\n", (uintmax_t)message_id_unix_ms(&sent));
    ended(0, 0, expected);
    ended(command("secure edit alice garden %s %0300d", id, 7), 0, "");
    LOCKED(id_to_text(&node->last_change, change));
    ended(0, 0, change);
    ended(command("sync bob --secure"), 0, "07\n");
    ended(command("secure compare alice garden"), 0, "2 devices");
    ended(command("secure verify alice bob"), 0, "columba secure verify alice bob DIGITS\n");
    ended(command("secure verify alice alice2"), 0, "alice2 has no device");
    file_add("file", "%070000d", 1);
    ended(command("secure send alice garden x --attach nothing"), 2, "uploading nothing");
    ended(command("secure send alice garden x --attach file --directory ."), 0, "");
    ended(command("sync bob --secure"), 0, "[file, 70000 bytes: ");
    char *url = strstr(inside.out, "'columba-file:");
    *strchr(url, ']') = '\0';
    ended(command("secure save bob %s \xff --directory . --format json", url), 0,
          "{`path`:`\\\\xff`,`name`:`file`,`type`:`application/octet-stream`,`bytes`:70000}");
}

/* Whichever way a command ends: this program fails where memory is left. */
static void each_option_of_a_device_is_let_go_again(void **state)
{
    (void)state;
    file_add("key", "%064d", 1);
    ended(command("archive key alice --store-key-file key"), 2, "it has no archive");
    ended(command("search alice word --in garden --limit 1 --store-key-file key"), 0, "");
    ended(command("search alice ' ' --store-key-file key"), 2, "no word");
    ended(command("search bob word"), 2, "this device has no store");
    ended(command("sync bob --secure -d pad --keys keys"), 0, "");
    ended(command("secure reset bob -d pad --keys keys --format json"), 0, "`linked`:true");
    ended(command("secure add bob garden alice -d pad --keys keys --format json"), 0,
          "`members`:[`alice`]");
    ended(command("history garden --after " SOME_ID " --around " SOME_ID " --at 1"), 2, "INVALID");
    ended(command("ping --contact a --keyspace k --identity nothing --timeout 1 -n 1"), 2,
          "--identity: IO");
    ended(command("send --from alice --to garden x"), 0, "");
    char garden[COLUMBA_ID_TEXT_BYTES], message[COLUMBA_ID_TEXT_BYTES];
    const struct columba_id id = columba_conversation_id("garden");
    columba_id_to_text(&id, garden);
    snprintf(message, sizeof(message), "%.36s", inside.out);
    ended(command("fetch %s %s", garden, message), 0, "alice: x\n");
    ended(command("fetch %s %s --format json", garden, message), 0, "`text`:`x`");
    static char large[COLUMBA_ROW_VALUE_MAX_BYTES + 2];
    inside.input = memset(large, 'x', sizeof(large) - 1);
    ended(command("row put t p r --stdin a"), 2, "longer than 65536 bytes");
}

static bool first_send_refuse(struct fake_node *fake, const struct message *request,
                              struct message *answer)
{
    return request->type == MESSAGE_SEND && fake->asked[MESSAGE_SEND] == 1
               ? refuse(answer, ERR_FORBIDDEN)
               : group_answer(fake, request, answer);
}

static void a_talk_goes_on_behind_a_line_that_was_refused_and_fails_in_the_end(void **state)
{
    (void)state;
    ended(command("secure devices bob"), 0, "");
    file_add("lines", "lost\n\n\nsecond\nx");
    const int kept = dup(STDIN_FILENO), lines = open("lines", O_RDONLY);
    dup2(lines, STDIN_FILENO);
    node->script = first_send_refuse;
    inside.deaf_waits = 0;
    const int code = command("secure talk alice garden");
    dup2(kept, STDIN_FILENO);
    close(kept);
    close(lines);
    ended(code, 2, "sending to garden: FORBIDDEN");
    assert_int_equal(inside.deaf_waits, 0);
    assert_int_equal(node->asked[MESSAGE_SEND], 3);
    ended(command("sync bob --secure"), 0, "alice: second\n");
    ended(0, 0, "alice: x\n");
}

static void an_empty_keyspace_in_the_environment_is_an_error(void **state)
{
    (void)state;
    file_add("key", "%064d", 1);
    ended(command("secure refused alice --store-key-file key"), 0, "");
    setenv("COLUMBA_KEYSPACE", "", 1);
    const int code = command("secure refused alice");
    unsetenv("COLUMBA_KEYSPACE");
    ended(code, 1, "COLUMBA_KEYSPACE is empty");
}

int commands_parts_tests(void)
{
    const struct CMUnitTest tests[] = {
        COMMANDS_TEST(programs_get_the_first_reason_and_one_even_where_none_was_said),
        COMMANDS_TEST(sentences_have_room_for_the_longest_names),
        COMMANDS_TEST(a_format_is_named_in_full_and_a_mistake_goes_before_help),
        COMMANDS_TEST(without_memory_for_json_programs_still_get_an_error),
        COMMANDS_TEST(lines_of_any_length_are_handed_out_or_passed_over_and_all_are_counted),
        COMMANDS_TEST(a_document_is_walked_as_it_would_be_parsed_whichever_byte_it_lacks),
        COMMANDS_TEST(names_keep_their_numbers_while_they_become_many_and_memory_fails),
        COMMANDS_TEST(a_busy_client_takes_no_turn_from_another),
        COMMANDS_TEST(identities_are_found_by_their_last_ending_in_order_until_one_fails),
        COMMANDS_TEST(a_file_says_what_it_is_and_only_one_without_a_secret_is_for_all),
        COMMANDS_TEST(a_passphrase_is_all_of_its_line_and_is_read_once),
        COMMANDS_TEST(a_store_is_named_by_all_of_the_host_and_two_digits_for_an_odd_byte),
        COMMANDS_TEST(a_file_that_cannot_be_closed_is_not_written),
        COMMANDS_TEST(all_files_of_both_devices_are_sealed_up_to_the_first_that_cannot_be),
        COMMANDS_TEST(a_device_that_is_not_linked_names_the_first_that_is),
        COMMANDS_TEST(an_encrypted_message_and_its_changes_are_told_by_the_ids_that_nodes_have),
        COMMANDS_TEST(each_option_of_a_device_is_let_go_again),
        COMMANDS_TEST(a_talk_goes_on_behind_a_line_that_was_refused_and_fails_in_the_end),
        COMMANDS_TEST(an_empty_keyspace_in_the_environment_is_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
