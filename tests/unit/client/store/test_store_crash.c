/*
 * A device ends at every write of its file in turn, and begins again: what it had accepted is sent
 * once and in order, what was told to it is there once, and the nodes were never told of more than
 * the file has. The same with a disk that is full for a while.
 *
 * The device is a process of its own: this program, started again with arguments. A run takes one
 * write in STEP, others each time; `test_store_crash all` takes every one.
 */
#include "tests/unit/support/directory.h"
#include "tests/unit/client/support/library_world.h"

#include <errno.h>
#include <sqlite3.h>
#include <sys/wait.h>

#include "columba_store.h"

#define SENT 3u /* by alice, whose device it is */
#define TOLD 5u /* by bob */
#define ENDED 9 /* at a write */
#define NEVER 0u
#define STEP 11u
#define PATIENCE_S 30

/* ---- the device ---- */

enum trouble { TROUBLE_NONE = 'n', TROUBLE_END = 'e', TROUBLE_FULL = 'f' };

/* Writes of one spell of a full disk. */
#define FULL_WRITES 4u

static enum trouble trouble;
static unsigned writes_left; /* until it comes */
static unsigned full_left = FULL_WRITES;

/* True: the disk takes nothing now. */
static bool write_counts(void)
{
    if (trouble == TROUBLE_NONE || --writes_left > 0) {
        return false;
    }
    if (trouble == TROUBLE_END) {
        _exit(ENDED);
    }
    writes_left = 1;
    trouble = --full_left > 0 ? trouble : TROUBLE_NONE;
    errno = ENOSPC;
    return true;
}

static ssize_t pwrite_counted(int file, const void *bytes, size_t size, off_t at)
{
    return write_counts() ? -1 : pwrite(file, bytes, size, at);
}

static int ftruncate_counted(int file, off_t size)
{
    return write_counts() ? -1 : ftruncate(file, size);
}

static void writes_watch(void)
{
    sqlite3_vfs *files = sqlite3_vfs_find(NULL);
    assert_int_equal(files->xSetSystemCall(files, "pwrite", (sqlite3_syscall_ptr)pwrite_counted),
                     SQLITE_OK);
    assert_int_equal(files->xSetSystemCall(files, "pwrite64", (sqlite3_syscall_ptr)pwrite_counted),
                     SQLITE_OK);
    assert_int_equal(
        files->xSetSystemCall(files, "ftruncate", (sqlite3_syscall_ptr)ftruncate_counted),
        SQLITE_OK);
}

/* Each message that was accepted is a byte on the standard output. The first one is changed after
 * the others were accepted. */
static void messages_write(struct columba_store *store)
{
    uint64_t first = 0;
    for (unsigned i = 0; i <= SENT;) {
        char text[3] = {'a', (char)('1' + i), '\0'};
        const struct columba_message_send send = {.to = "garden", .body = text, .body_bytes = 2};
        enum columba_error_code code =
            i < SENT ? columba_store_send(store, &send, i == 0 ? &first : NULL)
                     : columba_store_react(store, first, "+");
        if (code == COLUMBA_ERROR_OK) {
            assert_int_equal(write(STDOUT_FILENO, text + 1, 1), 1);
            i++;
        } else if (code != COLUMBA_ERROR_DISK_FULL) {
            _exit(3);
        }
    }
}

static unsigned told_here(struct columba_list *garden)
{
    unsigned count = 0;
    columba_list_update(garden, NULL);
    for (size_t row = 0; row < columba_list_count(garden); row++) {
        count += columba_list_message(garden, row)->state == COLUMBA_MESSAGE_RECEIVED ? 1 : 0;
    }
    return count;
}

/* device PORT FILE TROUBLE WRITES */
static int device_run(char **arguments)
{
    writes_left = (unsigned)atoi(arguments[3]);
    trouble = (enum trouble)arguments[2][0];
    bool is_first = trouble != TROUBLE_NONE;
    writes_watch();
    struct columba_client *own = client_to((uint16_t)atoi(arguments[0]), NULL);
    const struct columba_store_new open = {.path = arguments[1],
                                           .user = "alice",
                                           .device = "phone",
                                           .flags = COLUMBA_STORE_WITHOUT_KEYS |
                                                    COLUMBA_STORE_PLAIN_FILE};
    struct columba_store *store = NULL;
    struct columba_error_info error = {.code = COLUMBA_ERROR_DISK_FULL};
    while (store == NULL && error.code == COLUMBA_ERROR_DISK_FULL) {
        store = columba_store_open(own, &open, &error);
    }
    if (store == NULL) {
        fprintf(stderr, "%s\n", error.text);
        return 2;
    }
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    if (is_first) {
        messages_write(store);
    }
    struct columba_store_status status = {.queued = 1};
    const time_t begun = time(NULL);
    while (status.queued > 0 || told_here(garden) < TOLD) {
        if (time(NULL) > begun + PATIENCE_S) {
            fprintf(stderr, "still %u to be sent, %u told: %s\n", status.queued, told_here(garden),
                    status.error.text);
            return 4;
        }
        columba_dispatch(own, 1000);
        columba_store_status_get(store, &status);
    }
    columba_list_destroy(garden);
    columba_store_close(store);
    columba_client_destroy(own);
    return 0;
}

/* ---- around it ---- */

static char file[64];
static char accepted[SENT + 2]; /* the reaction is the last one */
static unsigned step = STEP;

/* Returns how it ended; adds what it accepted. */
static int device_start(enum trouble what, unsigned writes)
{
    char port[8], count[12], kind[2] = {(char)what, '\0'};
    int ends[2], status;
    snprintf(port, sizeof(port), "%u", node->port);
    snprintf(count, sizeof(count), "%u", writes);
    assert_int_equal(pipe(ends), 0);
    pid_t child = fork();
    if (child == 0) {
        dup2(ends[1], STDOUT_FILENO);
        close(ends[0]);
        close(ends[1]);
        execl("/proc/self/exe", "device", port, file, kind, count, (char *)NULL);
        _exit(1);
    }
    close(ends[1]);
    size_t had = strlen(accepted);
    ssize_t got = read(ends[0], accepted + had, SENT + 1 - had);
    while (got > 0) {
        had += (size_t)got;
        got = had < SENT + 1 ? read(ends[0], accepted + had, SENT + 1 - had) : 0;
    }
    accepted[had] = '\0';
    assert_int_equal(waitpid(child, &status, 0), child);
    close(ends[0]);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

static unsigned number_in_file(const char *sql)
{
    sqlite3 *database;
    sqlite3_stmt *statement;
    unsigned number = 0;
    assert_int_equal(sqlite3_open_v2(file, &database, SQLITE_OPEN_READWRITE, NULL), SQLITE_OK);
    if (sqlite3_prepare_v2(database, sql, -1, &statement, NULL) == SQLITE_OK &&
        sqlite3_step(statement) == SQLITE_ROW) {
        const uint8_t *cursor = sqlite3_column_blob(statement, 0);
        bool is_cursor = sqlite3_column_type(statement, 0) == SQLITE_BLOB;
        /* [format][host 16][incarnation 8][sequence 8]… */
        number = is_cursor ? cursor[32] : (unsigned)sqlite3_column_int(statement, 0);
    }
    sqlite3_finalize(statement);
    sqlite3_close(database);
    return number;
}

/* Of the rows that came to the node: what alice's say, each id once, in the order of the ids. */
static void expect_sent_once(void)
{
    char texts[SENT + 1] = "";
    unsigned has_reaction = strlen(accepted) > SENT ? 1 : 0;
    size_t count = 0;
    unsigned reactions = 0;
    const struct id *last = NULL;
    pthread_mutex_lock(&node->lock);
    for (size_t i = 0; i < node->row_count; i++) {
        struct content content;
        const struct fake_row *row = &node->rows[i];
        assert_int_equal(content_decode(slice_of(row->content, row->size), &content), COLUMBA_OK);
        bool is_again = last != NULL && id_equal(last, &row->message);
        last = &row->message;
        reactions += row->marks_size > 0 ? 1 : 0;
        if (is_again || !slice_equal(content.sender, slice_of_text("alice"))) {
            continue;
        }
        assert_true(count < SENT);
        texts[count++] = (char)content.body.data[1];
    }
    pthread_mutex_unlock(&node->lock);
    texts[count] = '\0';
    /* One that was being accepted as the device ended may be there or not. */
    assert_memory_equal(texts, "123", count);
    size_t sent = strlen(accepted) - has_reaction;
    assert_true(count == sent || count == sent + 1);
    assert_true(reactions >= has_reaction && reactions <= (count == SENT ? 1 : 0));
    assert_int_equal(node->change_count, reactions);
}

static void world_begin(void)
{
    node = fake_start(FAKE_WELL);
    accepted[0] = '\0';
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    const struct id bob = id_of_name(ID_USER, slice_of_text("bob"));
    for (unsigned i = 0; i < TOLD; i++) {
        uint8_t bytes[64];
        const struct content content = {.type = CONTENT_TYPE_TEXT,
                                        .created_at_ms = 1000 + i,
                                        .sender = slice_of_text("bob"),
                                        .body = slice_of_text("from bob")};
        const struct id message = message_id_make(1000 + i, i, &bob);
        content_encode(&content, bytes);
        fake_tell(node, &garden, &message, slice_of(bytes, content_size(&content)));
    }
    pthread_mutex_lock(&node->lock);
    node->inbox[0] = (struct message_inbox_row){
        .conversation = garden, .last = node->rows[TOLD - 1].message, .unread = TOLD};
    snprintf(node->inbox_names[0], sizeof(node->inbox_names[0]), "garden");
    node->inbox_count = 1;
    pthread_mutex_unlock(&node->lock);
    snprintf(file, sizeof(file), "%s/columba-crash-%d", directory_temporary_short(), (int)getpid());
}

static void world_end(void)
{
    static const char *const more[] = {"", "-wal", "-shm", "-lock"};
    char name[96];
    for (unsigned i = 0; i < 4; i++) {
        snprintf(name, sizeof(name), "%s%s", file, more[i]);
        unlink(name);
    }
    fake_stop(node);
}

static void expect_whole(void)
{
    assert_int_equal(number_in_file("SELECT count(*) FROM message WHERE state = 0"), TOLD);
    assert_int_equal(number_in_file("SELECT count(*) FROM message WHERE state IN (1, 2, 6)"), 0);
    assert_int_equal(number_in_file("SELECT count(*) FROM change WHERE state IN (1, 2, 6)"), 0);
    expect_sent_once();
}

static void a_device_that_ends_at_any_write_loses_nothing(void **state)
{
    (void)state;
    int how = ENDED;
    unsigned first = step == 1 ? 1 : 1 + (unsigned)getpid() % step;
    for (unsigned writes = first; how == ENDED; writes += step) {
        world_begin();
        how = device_start(TROUBLE_END, writes);
        assert_true(how == ENDED || how == 0);
        unsigned told = number_in_file("SELECT count(*) FROM message WHERE state = 0");
        assert_true(number_in_file("SELECT cursor FROM owner") <= told);
        assert_true(node->confirmed <= told);
        assert_int_equal(device_start(TROUBLE_NONE, NEVER), 0);
        expect_whole();
        world_end();
    }
}

static void a_disk_that_is_full_for_a_while_takes_nothing_away(void **state)
{
    (void)state;
    for (unsigned writes = 3; writes < 80; writes += 19) {
        world_begin();
        assert_int_equal(device_start(TROUBLE_FULL, writes), 0);
        assert_int_equal(strlen(accepted), SENT + 1);
        expect_whole();
        world_end();
    }
}

int main(int argc, char **argv)
{
    if (argc == 5) {
        return device_run(argv + 1);
    }
    if (argc == 2) {
        step = 1;
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_device_that_ends_at_any_write_loses_nothing),
        cmocka_unit_test(a_disk_that_is_full_for_a_while_takes_nothing_away),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
