/* Of test_secure_file: disks and memory that fail, and what is written where. */
#include "base/bytes.h"
#include "secure_file_world.h"

#include "client/files/window.h"
#include "tests/unit/support/call_faults.h"

#define FILE_CALLS "open pwrite ftruncate fsync rename renameat2"

static void errands_end(void)
{
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(finish(columba_secure_person(ann, NULL, NULL)), COLUMBA_ERROR_OK);
    }
}

static void whatever_fails_a_file_has_its_name_only_when_it_is_whole(void **state)
{
    (void)state;
    static const struct {
        const char *calls;
        int error;
        enum columba_error_code code;
    } faults[] = {{FILE_CALLS, ENOSPC, COLUMBA_ERROR_DISK_FULL},
                  {"fsync", EIO, COLUMBA_ERROR_IO},
                  {"rename renameat2", EDQUOT, COLUMBA_ERROR_DISK_FULL},
                  {"pwrite", EINTR, COLUMBA_ERROR_OK},
                  {"pwrite", FAULT_SHORT, COLUMBA_ERROR_OK},
                  {"calloc", ENOMEM, COLUMBA_ERROR_NO_MEMORY}};
    const struct columba_secure_upload file = {.path = plain, .directory = folder};
    file_make(65001);
    errands_end();
    for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
        for (unsigned k = 1; fault_is_due(faults[i].calls, k, faults[i].error); k++) {
            struct columba_future *put = columba_secure_attach(ann, &file, NULL);
            const enum columba_error_code sent = columba_future_wait(put);
            const enum columba_error_code code =
                sent != COLUMBA_ERROR_OK ? sent
                                         : save(columba_future_secure_file(put)->url, folder);
            const enum columba_error_code due =
                fault_end() != NULL ? faults[i].code : COLUMBA_ERROR_OK;
            /* Memory may have been missed by an errand of the client's. */
            assert_true(code == due || (code == COLUMBA_ERROR_OK && faults[i].error == ENOMEM));
            if (code != COLUMBA_ERROR_OK) {
                assert_int_not_equal(access(saved, F_OK), 0);
                assert_int_equal(save(sent == COLUMBA_ERROR_OK
                                          ? columba_future_secure_file(put)->url
                                          : attach(folder),
                                      folder),
                                 COLUMBA_ERROR_OK);
            }
            assert_true(is_as_it_was() && part_path() == NULL && unlink(saved) == 0);
            columba_future_destroy(put);
        }
    }
}

static void what_is_in_a_directory_already_is_not_written_again(void **state)
{
    (void)state;
    file_make(FILE_BYTES);
    errands_end();
    fault_set("pwrite", 3, EIO);
    assert_int_equal(
        ended(columba_secure_attach(
            ann,
            &(struct columba_secure_upload){.path = plain, .directory = folder, .lifetime_s = 60},
            NULL)),
        COLUMBA_ERROR_IO);
    assert_non_null(strstr(said, ".part: "));
    attach(NULL); /* which is another upload */
    fault_set(FILE_CALLS, 0, 0);
    const char *url = attach(folder);
    fault_end();
    assert_string_equal(fault_calls_made(), "open open pwrite fsync rename ");
    fault_set("fsync renameat2", 0, 0);
    assert_int_equal(save(url, folder), COLUMBA_ERROR_OK);
    fault_end();
    assert_string_equal(fault_calls_made(), "fsync renameat2 ");
}

/* Until it is all there; and it is the same file to the same place. */
static void a_file_keeps_its_id_and_its_key_for_one_upload(void **state)
{
    (void)state;
    struct attachment files[5] = {{.about.hash = {1}},
                                  {.about.hash = {1}},
                                  {.about.hash = {1, [31] = 1}},
                                  {.about.hash = {1}},
                                  {.about.hash = {1}}};
    for (size_t i = 0; i < 5; i++) {
        bool is_new;
        assert_int_equal(file_upload(ann->device, &files[i], i == 1 ? "elsewhere" : NULL, &is_new),
                         COLUMBA_OK);
        assert_int_equal(is_new, i != 3);
        for (size_t at = 0; i > 0 && at < sizeof(files[i].key); at += 8) {
            assert_int_equal(memcmp(files[i].key + at, files[0].key + at, 8) != 0, is_new);
            assert_int_equal(
                memcmp(files[i].id.bytes + at % 16, files[0].id.bytes + at % 16, 8) != 0, is_new);
        }
        if (i >= 2) {
            assert_int_equal(file_upload_done(ann->device, &files[i].id), COLUMBA_OK);
        }
    }
}

static void a_saved_file_is_its_owners_alone_and_takes_the_place_of_none(void **state)
{
    (void)state;
    struct stat about;
    char before[PATH_MAX];
    file_make(10);
    struct columba_secure_download file = {.url = attach(NULL), .path = saved, .directory = folder};
    refused_as_invalid(columba_secure_save(ann, &file, NULL));
    file.directory = NULL;
    const mode_t mask = umask(0);
    struct columba_future *late = columba_secure_save(ann, &file, NULL);
    umask(mask);
    const char *part = strcpy((char[PATH_MAX]){0}, part_path());
    assert_true(stat(part, &about) == 0 && (about.st_mode & 0777) == 0600);
    assert_int_equal(symlink("nowhere", saved), 0);
    assert_int_equal(finish(late), COLUMBA_ERROR_IO);
    assert_int_equal(ended(columba_secure_save(ann, &file, NULL)), COLUMBA_ERROR_INVALID);
    assert_non_null(strstr(said, "heron.jpg already exists"));
    assert_int_equal(unlink(saved), 0);
    assert_null(part_path()); /* it had been decrypted */
    assert_int_equal(symlink(plain, part), 0);
    assert_int_equal(finish(columba_secure_save(ann, &file, NULL)), COLUMBA_ERROR_IO);
    assert_true(unlink(part) == 0 && getcwd(before, sizeof(before)) != NULL && chdir(folder) == 0);
    assert_int_equal(rename(plain, "other"), 0);
    file.path = NULL;
    struct columba_future *here = columba_secure_save(ann, &file, NULL);
    columba_future_wait(here);
    assert_int_equal(chdir(before), 0);
    assert_string_equal(columba_future_secure_file(here)->path, "./heron.jpg");
    assert_int_equal(columba_future_secure_file(here)->about.bytes, 10);
    assert_int_equal(access(plain, F_OK), 0);
    columba_future_destroy(here);
}

/* Others may write in the directory, and its first chunk lacks the end of its seal. */
static void a_part_in_a_directory_is_no_link_and_goes_on_behind_whole_chunks(void **state)
{
    (void)state;
    const struct columba_secure_upload file = {.path = plain, .directory = folder};
    char part[128];
    struct stat about;
    file_make(FILE_BYTES);
    errands_end();
    const mode_t mask = umask(0);
    fault_set("pwrite", 2, EIO);
    assert_int_equal(ended(columba_secure_attach(ann, &file, NULL)), COLUMBA_ERROR_IO);
    fault_end();
    umask(mask);
    snprintf(part, sizeof(part), "%.*s", (int)strcspn(said, ":"), said);
    assert_true(stat(part, &about) == 0 && (about.st_mode & 0777) == 0644);
    assert_true(truncate(part, CHUNK_SEALED_BYTES - 1) == 0 && rename(part, saved) == 0);
    assert_int_equal(symlink(saved, part), 0);
    assert_int_equal(ended(columba_secure_attach(ann, &file, NULL)), COLUMBA_ERROR_IO);
    assert_int_equal(rename(saved, part), 0);
    assert_int_equal(save(attach(folder), folder), COLUMBA_ERROR_OK);
}

/* In each turn of the transfer, of all that is open in the folder. */
static void assert_nothing_is_inherited(struct columba_future *transfer)
{
    while (!columba_future_is_done(transfer)) {
        for (int file = 0; file < 64; file++) {
            char name[32], path[160] = "";
            snprintf(name, sizeof(name), "/proc/self/fd/%d", file);
            if (readlink(name, path, sizeof(path) - 1) > 0 && strstr(path, folder) != NULL) {
                assert_int_equal(fcntl(file, F_GETFD), FD_CLOEXEC);
            }
        }
        columba_dispatch(client, 10);
    }
    assert_int_equal(finish(transfer), COLUMBA_ERROR_OK);
}

static void programs_that_the_application_starts_get_none_of_the_files(void **state)
{
    (void)state;
    file_make(FILE_BYTES);
    const struct columba_secure_upload up = {.path = plain, .directory = folder};
    const struct columba_secure_download down = {
        .url = attach(folder), .path = saved, .directory = folder};
    assert_nothing_is_inherited(columba_secure_attach(ann, &up, NULL));
    assert_nothing_is_inherited(columba_secure_save(ann, &down, NULL));
}

/* The first is said to have 4 GiB more than it has, and the second loses them at once. */
static void sizes_beyond_4_gib_count_whole(void **state)
{
    (void)state;
    struct attachment large;
    char url[COLUMBA_MEDIA_URL_MAX_BYTES + 1];
    file_make(FILE_BYTES);
    assert_null(attachment_read(attach(folder), &large));
    large.about.bytes = (UINT64_C(1) << 32) + 10;
    assert_true(attachment_write(&large, url));
    assert_int_equal(save(url, folder), COLUMBA_ERROR_WRONG_KEY);
    assert_non_null(strstr(said, "part 3 of 66077"));
    assert_int_equal(truncate(plain, (off_t)large.about.bytes), 0);
    struct columba_future *put = columba_secure_attach(
        ann, &(struct columba_secure_upload){.path = plain, .directory = folder}, NULL);
    assert_int_equal(truncate(plain, 10), 0);
    assert_int_equal(finish(put), COLUMBA_ERROR_IO);
}

static _Atomic uint64_t chunk_lifetime_ms;

static bool lifetime_noted(struct fake_node *whose, const struct message *request,
                           struct message *answer)
{
    if (request->type == MESSAGE_WIDE_WRITE && request->wide_write.key.size == CHUNK_KEY_BYTES) {
        struct reader reader = reader_of(request->wide_write.columns);
        struct wide_column column;
        chunk_lifetime_ms = wide_column_next(&reader, &column) ? column.expires_ms : 0;
    }
    return group_answer(whose, request, answer);
}

static void the_nodes_keep_a_file_for_as_long_as_it_was_said(void **state)
{
    (void)state;
    struct columba_attachment about;
    pthread_mutex_lock(&node->lock);
    node->script = lifetime_noted;
    pthread_mutex_unlock(&node->lock);
    file_make(10);
    struct columba_future *put = columba_secure_attach(
        ann, &(struct columba_secure_upload){.path = plain, .lifetime_s = 70000}, NULL);
    assert_int_equal(columba_future_wait(put), COLUMBA_ERROR_OK);
    assert_int_equal(chunk_lifetime_ms, 70000000);
    assert_int_equal(columba_attachment_of(columba_future_secure_file(put)->url, &about), 0);
    assert_string_equal(about.type, "application/octet-stream");
    columba_future_destroy(put);
}

/* Devices of other versions read it. */
static void a_url_has_all_its_parts_and_nothing_else(void **state)
{
    (void)state;
    static const char *const parts[] = {
        "columba-file:",
        "endpoint/",
        "09af00000000000000000000000000ff",
        "?key=",
        "01000000000000000000000000000000000000000000000000000000000000fe",
        "&hash=",
        "02000000000000000000000000000000000000000000000000000000000000fd",
        "&bytes=",
        "90",
        "&owner=",
        "ann",
        "&name=",
        "azAZ09-_.~%60%7B%40%5B%2F%3A%25%C3%A4",
        "&type="};
    enum { PARTS = sizeof(parts) / sizeof(parts[0]) };
    const struct attachment file = {.id = {{0x09, 0xaf, [15] = 0xff}},
                                    .key = {1, [31] = 0xfe},
                                    .owner = "ann",
                                    .about = {.place = COLUMBA_ATTACHMENT_ENDPOINT,
                                              .hash = {2, [31] = 0xfd},
                                              .bytes = 90,
                                              .name = "azAZ09-_.~`{@[/:%ä"}};
    char url[COLUMBA_MEDIA_URL_MAX_BYTES + 1], written[sizeof(url)];
    struct attachment read;
    for (size_t left_out = 0; left_out <= PARTS; left_out++) {
        url[0] = '\0';
        for (size_t i = 0; i < PARTS; i++) {
            strcat(url, i == left_out ? "" : parts[i]);
        }
        assert_int_equal(attachment_read(url, &read) == NULL, left_out == PARTS || left_out == 12);
    }
    assert_true(attachment_write(&file, written));
    assert_string_equal(written, url);
    assert_true(attachment_write(&read, written));
    assert_string_equal(written, url);
    for (const char *sign = "/:@G`g"; *sign != '\0'; sign++) {
        const char *const places[] = {"ff?", "f?", "e&hash", "&type=", "0&owner"};
        for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++) {
            char *at = strstr(strcpy(url, written), places[i]);
            *at = *sign;
            assert_non_null(attachment_read(url, &read));
        }
    }
    assert_non_null(attachment_read(strcat(written, "&more=1"), &read));
    strcpy(strrchr(written, '&'), "%0");
    assert_non_null(attachment_read(written, &read));
    assert_non_null(attachment_read(strcat(written, "0"), &read));
}

static _Atomic enum { CHUNKS_REFUSED, LOOK_REFUSED, LOOK_IS_ODD, ALL_IS_WELL } node_mood;

static bool moody_answer(struct fake_node *whose, const struct message *request,
                         struct message *answer)
{
    static uint8_t key[CHUNK_KEY_BYTES + 1];
    static struct message_wide_row row = {.key = {key, sizeof(key)}};
    const bool is_look = request->type == MESSAGE_WIDE_READ && request->wide_read.backwards;
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_FORBIDDEN}};
    if (is_look && node_mood == LOOK_IS_ODD) {
        const struct group_value *newest = &group_values[group_value_count - 1];
        memcpy(key, request->wide_read.from.data, ID_BYTES);
        row.columns = slice_of(newest->bytes, newest->size);
        *answer = (struct message){.type = MESSAGE_WIDE_PAGE,
                                   .wide_page = {.rows = &row, .row_count = 1}};
    }
    return (is_look && node_mood != ALL_IS_WELL) ||
           (request->type == MESSAGE_WIDE_WRITE && node_mood == CHUNKS_REFUSED) ||
           group_answer(whose, request, answer);
}

static void an_upload_goes_on_from_the_start_where_the_nodes_show_no_chunk_of_it(void **state)
{
    (void)state;
    const struct columba_secure_upload file = {.path = plain};
    file_make(10);
    errands_end();
    pthread_mutex_lock(&node->lock);
    node->script = moody_answer;
    pthread_mutex_unlock(&node->lock);
    for (unsigned is_odd = 0; is_odd < 2; is_odd++) {
        node_mood = CHUNKS_REFUSED;
        assert_int_equal(finish(columba_secure_attach(ann, &file, NULL)), COLUMBA_ERROR_FORBIDDEN);
        node_mood = LOOK_REFUSED;
        assert_int_equal(finish(columba_secure_attach(ann, &file, NULL)), COLUMBA_ERROR_FORBIDDEN);
        node_mood = is_odd ? LOOK_IS_ODD : ALL_IS_WELL;
        assert_int_equal(save(attach(NULL), NULL), COLUMBA_ERROR_OK);
        assert_int_equal(unlink(saved), 0);
    }
}

/* It has a chunk of zeros, which cannot be cut off, or is while the call is under way. */
static void a_part_that_cannot_be_emptied_or_read_fails_the_call(void **state)
{
    (void)state;
    file_make(FILE_BYTES);
    errands_end();
    const struct columba_secure_download file = {
        .url = attach(folder), .path = saved, .directory = folder};
    columba_future_destroy(columba_secure_save(ann, &file, NULL));
    assert_int_equal(truncate(part_path(), CHUNK_BYTES), 0);
    fault_set("ftruncate", 1, EIO);
    assert_int_equal(ended(columba_secure_save(ann, &file, NULL)), COLUMBA_ERROR_IO);
    assert_true(fault_end() != NULL && strstr(said, ".part: ") != NULL);
    struct columba_future *future = columba_secure_save(ann, &file, NULL);
    assert_int_equal(truncate(part_path(), 1), 0);
    assert_true(ended(future) != COLUMBA_ERROR_OK && strstr(said, ".part: ") != NULL);
    assert_int_equal(save(file.url, folder), COLUMBA_ERROR_OK);
}

static void a_chunk_opens_whole_and_unaltered_or_not_at_all(void **state)
{
    (void)state;
    static uint8_t sealed[CHUNK_SEALED_BYTES + 1], opened[CHUNK_BYTES + 1];
    const struct attachment attachment = {.key = {1}};
    struct chunks chunks;
    for (size_t size = CHUNK_BYTES; size <= CHUNK_BYTES + 1; size++) {
        chunks_begin(&chunks, &attachment);
        crypto_secretstream_xchacha20poly1305_push(&chunks.state, sealed, NULL, opened, size, NULL,
                                                   0, 0);
        chunks_begin(&chunks, &attachment);
        assert_false(chunk_open(&chunks, slice_of(sealed, 16), false, opened));
        assert_int_equal(chunk_open(&chunks, slice_of(sealed, size + 17), false, opened),
                         size == CHUNK_BYTES);
    }
    assert_int_equal(attachment_chunks(0), 1);
    assert_int_equal(attachment_chunks((uint64_t)CHUNK_BYTES << 32), UINT32_MAX);
}

static void an_upload_whose_key_is_damaged_gets_a_new_one(void **state)
{
    (void)state;
    struct attachment file = {.owner = ""};
    struct database *database = &ann->device->database;
    for (unsigned turn = 0; turn < 2; turn++) {
        bool is_new = false;
        assert_true(file_upload(ann->device, &file, NULL, &is_new) == COLUMBA_OK && is_new);
        database_begin(database, DATABASE_WRITE);
        database_do_once(database, "UPDATE uploads SET key = zeroblob(33)");
        assert_int_equal(database_end(database), COLUMBA_OK);
    }
}

/* The sentence begins with both. */
static void assert_says(struct columba_future *future, const char *subject, const char *words)
{
    char due[200];
    snprintf(due, sizeof(due), "%s%s", subject, words);
    assert_int_not_equal(ended(future), COLUMBA_ERROR_OK);
    said[strlen(due)] = '\0';
    assert_string_equal(said, due);
}

#define ATTACHING(...)                                                                             \
    columba_secure_attach(ann, &(struct columba_secure_upload){__VA_ARGS__}, NULL)
#define SAVING(...) columba_secure_save(ann, &(struct columba_secure_download){__VA_ARGS__}, NULL)

static void what_is_not_sent_is_named_with_the_reason(void **state)
{
    (void)state;
    char type[300] = "";
    assert_says(ATTACHING(.path = plain), plain, ": No such file");
    assert_says(ATTACHING(.path = folder), folder, " is not a regular file");
    assert_says(ATTACHING(.path = plain, .name = "/b"), "the name '/b'", ": it contains a slash");
    assert_says(ATTACHING(.path = "a/b\\"), "a/b\\", ": No such file");
    assert_says(ATTACHING(.path = ".."), "the name '..'", ": it is not a file name");
    assert_says(ATTACHING(.path = plain, .type = memset(type, 't', 299)), "the type 'ttt", "");
    file_make(0);
    assert_int_equal(truncate(plain, 20000000), 0);
    assert_says(ATTACHING(.path = plain), plain,
                " has 20000000 bytes, and the nodes accept at most 16777216: ");
    struct columba_future *put = ATTACHING(.path = plain, .endpoint.url = "http://127.0.0.1:1");
    assert_int_equal(truncate(plain, 10), 0);
    assert_says(put, plain, " cannot be read");
}

static void what_is_not_saved_is_named_with_the_reason(void **state)
{
    (void)state;
    struct attachment file = {.owner = "bob",
                              .about = {.name = "-a/b", .place = COLUMBA_ATTACHMENT_DIRECTORY}};
    char url[COLUMBA_MEDIA_URL_MAX_BYTES + 1];
    assert_says(SAVING(.path = saved), "the message's file", ": there is none");
    assert_says(SAVING(.url = "https://a"), "the message's file",
                ": it is not an encrypted attachment");
    assert_says(SAVING(.url = "columba-file:"), "the message's file",
                ": its description of the file is incomplete");
    assert_true(attachment_write(&file, url));
    assert_says(SAVING(.url = url, .folder = folder), "the file's name '-a/b'",
                ": it contains a slash");
    assert_says(SAVING(.url = url, .path = saved), "the file is stored in a directory", "");
    assert_says(SAVING(.url = url, .path = saved, .directory = folder), folder,
                "/00000000000000000000000000000000: No such");
    file.about.place = COLUMBA_ATTACHMENT_ENDPOINT;
    assert_true(attachment_write(&file, url));
    assert_says(SAVING(.url = url, .path = saved), "the file is stored at an endpoint", "");
    assert_null(part_path());

    file_make(10);
    const char *own = attach(NULL);
    assert_says(SAVING(.url = own, .path = "/dev/null/x"), "/dev/null/columba-", "");
    struct columba_future *first = SAVING(.url = own, .path = saved);
    struct columba_future *second = SAVING(.url = own, .path = saved);
    assert_int_equal(link(plain, saved), 0);
    assert_says(second, saved, " is being saved already");
    assert_says(SAVING(.url = own, .folder = folder), plain, " already exists");
    assert_says(first, saved, ": File exists");
}

static void a_file_far_down_has_its_part_beside_it_and_the_hash_of_its_bytes(void **state)
{
    (void)state;
    char far[400], name[PART_NAME_BYTES], part[500];
    uint8_t hash[32];
    file_make(3);
    snprintf(far, sizeof(far), "%s/%0250d", folder, 0);
    assert_int_equal(mkdir(far, 0700), 0);
    const char *url = attach(far);
    struct columba_future *saving = SAVING(.url = url, .folder = far, .directory = far);
    attachment_part_name(url, "heron.jpg", name);
    snprintf(part, sizeof(part), "%s/%s", far, name);
    assert_true(strlen(name) == 8 + 32 + 5 && access(part, F_OK) == 0);
    assert_int_equal(columba_future_wait(saving), COLUMBA_ERROR_OK);
    crypto_generichash(hash, sizeof(hash), (const uint8_t[]){0, 7, 14}, 3, NULL, 0);
    assert_memory_equal(columba_future_secure_file(saving)->about.hash, hash, sizeof(hash));
    assert_string_equal(columba_future_secure_file(saving)->url, url);
    columba_future_destroy(saving);
}

static _Atomic uint32_t last_chunk;

/* Of whichever file; and it takes no more. */
static bool has_257_chunks(struct fake_node *whose, const struct message *request,
                           struct message *answer)
{
    static uint8_t key[CHUNK_KEY_BYTES];
    static struct message_wide_row row = {.key = {key, sizeof(key)}};
    const struct message_wide_read *read = &request->wide_read;
    if (request->type == MESSAGE_WIDE_READ && read->backwards) {
        static uint8_t bytes[32];
        struct writer columns = writer_of(bytes, sizeof(bytes));
        wide_column_write(&columns,
                          &(struct wide_column){.kind = WIDE_LAST, .name = slice_of_text("nonce")});
        memcpy(key, read->from.data, ID_BYTES);
        const uint32_t end = bytes_get_u32_be(read->to.data + ID_BYTES);
        bytes_put_u32_be(key + ID_BYTES, end > 256 ? 256 : end - 1);
        row.columns = writer_done(&columns);
        *answer = (struct message){
            .type = MESSAGE_WIDE_PAGE,
            .wide_page = {.rows = &row,
                          .row_count = read->limit <= PIECE_WINDOW_MAX &&
                                       bytes_get_u32_be(read->from.data + ID_BYTES) == 0 &&
                                       slice_compare(row.key, read->to) < 0}};
        return true;
    }
    if (request->type == MESSAGE_WIDE_WRITE && request->wide_write.key.size == CHUNK_KEY_BYTES) {
        last_chunk = bytes_get_u32_be(request->wide_write.key.data + ID_BYTES);
        *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_FORBIDDEN}};
        return true;
    }
    return group_answer(whose, request, answer);
}

static void the_largest_file_goes_on_with_its_last_chunks(void **state)
{
    (void)state;
    file_make(0);
    errands_end();
    assert_int_equal(truncate(plain, COLUMBA_ATTACHMENT_MAX_BYTES), 0);
    pthread_mutex_lock(&node->lock);
    node->script = has_257_chunks;
    pthread_mutex_unlock(&node->lock);
    for (unsigned turn = 0; turn < 2; turn++) {
        assert_int_equal(ended(ATTACHING(.path = plain)), COLUMBA_ERROR_FORBIDDEN);
        assert_int_equal(last_chunk, 257 * turn);
    }
}

static void chunks_lie_where_other_versions_look_and_all_transfers_end_with_the_device(void **state)
{
    (void)state;
    struct attachment file;
    uint8_t partition[6 + ID_BYTES] = "alice", row[CHUNK_KEY_BYTES] = {0};
    file_make(10);
    assert_null(attachment_read(attach(NULL), &file));
    memcpy(partition + 6, file.id.bytes, ID_BYTES);
    memcpy(row, file.id.bytes, ID_BYTES);
    struct columba_future *got =
        columba_row_get(client,
                        &(struct columba_row_read){.table = "mls files",
                                                   .partition = partition,
                                                   .partition_bytes = sizeof(partition),
                                                   .row = row,
                                                   .row_bytes = sizeof(row)},
                        NULL);
    assert_true(columba_future_wait(got) == COLUMBA_ERROR_OK &&
                columba_future_rows(got)->row_count == 1);
    assert_int_equal(column_of(columba_future_rows(got)->rows, "data").size, 10 + 17);
    columba_future_destroy(got);
    struct columba_future *const both[] = {ATTACHING(.path = plain), ATTACHING(.path = plain)};
    columba_secure_close(ann);
    ann = NULL;
    for (size_t i = 0; i < 2; i++) {
        assert_true(columba_future_is_done(both[i]) && finish(both[i]) == COLUMBA_ERROR_CANCELLED);
    }
}

int test_secure_file_faults(void)
{
    const struct CMUnitTest tests[] = {
        TEST(whatever_fails_a_file_has_its_name_only_when_it_is_whole),
        TEST(what_is_in_a_directory_already_is_not_written_again),
        TEST(a_file_keeps_its_id_and_its_key_for_one_upload),
        TEST(a_saved_file_is_its_owners_alone_and_takes_the_place_of_none),
        TEST(the_nodes_keep_a_file_for_as_long_as_it_was_said),
        TEST(a_url_has_all_its_parts_and_nothing_else),
        TEST(a_part_in_a_directory_is_no_link_and_goes_on_behind_whole_chunks),
        TEST(programs_that_the_application_starts_get_none_of_the_files),
        TEST(sizes_beyond_4_gib_count_whole),
        TEST(an_upload_goes_on_from_the_start_where_the_nodes_show_no_chunk_of_it),
        TEST(a_part_that_cannot_be_emptied_or_read_fails_the_call),
        TEST(a_chunk_opens_whole_and_unaltered_or_not_at_all),
        TEST(an_upload_whose_key_is_damaged_gets_a_new_one),
        TEST(what_is_not_sent_is_named_with_the_reason),
        TEST(what_is_not_saved_is_named_with_the_reason),
        TEST(a_file_far_down_has_its_part_beside_it_and_the_hash_of_its_bytes),
        TEST(the_largest_file_goes_on_with_its_last_chunks),
        TEST(chunks_lie_where_other_versions_look_and_all_transfers_end_with_the_device),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
