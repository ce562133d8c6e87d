/* Ann's device on the node of group_node.h, and a file to send: for the files of test_secure_file.
 */
#ifndef COLUMBA_TESTS_UNIT_SECURE_FILE_WORLD_H
#define COLUMBA_TESTS_UNIT_SECURE_FILE_WORLD_H

/* The world has this name for something of its own. */
#define group_register device_group_register
#include "tests/unit/support/directory.h"
#include "client/secure/file.h"
#include "client/secure/job.h"
#undef group_register

#include "tests/unit/client/support/group_node.h"

#include <fcntl.h>
#include <glob.h>
#include <sodium.h>
#include <poll.h>
#include <sys/stat.h>

#include "columba_secure.h"

/* Of three chunks: client/files/attachment.h. */
#define FILE_BYTES 150000u

static char folder[64];
static char plain[96];
static char saved[96];
static struct columba_secure *ann;

/* A bit for each that is open. */
static inline uint64_t descriptors_open(void)
{
    uint64_t bits = 0;
    for (int file = 0; file < 64; file++) {
        bits |= (uint64_t)(fcntl(file, F_GETFD) >= 0) << file;
    }
    return bits;
}

/* None of the application's gets closed, and none of the library's stays open. */
static uint64_t descriptors_before;

static inline int begin_ann(void **state)
{
    char keys[96];
    struct columba_error_info error;
    (void)state;
    snprintf(folder, sizeof(folder), "%s/columba-secure-file-XXXXXX", directory_temporary_short());
    assert_non_null(mkdtemp(folder));
    snprintf(keys, sizeof(keys), "%s/keys", folder);
    snprintf(plain, sizeof(plain), "%s/heron.jpg", folder);
    snprintf(saved, sizeof(saved), "%s/saved", folder);
    assert_int_equal(mkdir(saved, 0700), 0);
    snprintf(saved, sizeof(saved), "%s/saved/heron.jpg", folder);
    descriptors_before = descriptors_open();
    group_node_begin();
    client = patient_client(NULL);
    ann = columba_secure_open(
        client,
        &(struct columba_secure_new){
            .path = keys, .user = "alice", .device = "phone", .flags = COLUMBA_SECURE_PLAIN_FILE},
        &error);
    assert_string_equal(error.text, "");
    return 0;
}

static inline int end_ann(void **state)
{
    char command[128];
    (void)state;
    columba_secure_close(ann);
    columba_client_destroy(client);
    group_node_end();
    snprintf(command, sizeof(command), "rm -r %s", folder);
    assert_int_equal(system(command), 0);
    assert_int_equal(descriptors_open(), descriptors_before);
    return 0;
}

/* No two parts of it are alike. */
static inline void file_make(size_t size)
{
    FILE *file = fopen(plain, "w");
    for (size_t i = 0; i < size; i++) {
        fputc((int)(i * 7 + i / 251), file);
    }
    assert_int_equal(fclose(file), 0);
}

static inline bool is_as_it_was(void)
{
    char command[256];
    snprintf(command, sizeof(command), "cmp -s %s %s", plain, saved);
    return system(command) == 0;
}

/* Its URL; until the next call. */
static inline const char *attach(const char *directory)
{
    static char url[COLUMBA_MEDIA_URL_MAX_BYTES + 1];
    const struct columba_secure_upload file = {
        .path = plain, .type = "image/jpeg", .directory = directory};
    struct columba_future *put = columba_secure_attach(ann, &file, NULL);
    columba_future_wait(put);
    assert_string_equal(columba_future_error(put)->text, "");
    snprintf(url, sizeof(url), "%s", columba_future_secure_file(put)->url);
    columba_future_destroy(put);
    return url;
}

static char said[COLUMBA_ERROR_TEXT_BYTES];

static inline enum columba_error_code ended(struct columba_future *future)
{
    columba_future_wait(future);
    snprintf(said, sizeof(said), "%s", columba_future_error(future)->text);
    return finish(future);
}

/* Of a file that is being saved; NULL: none is. */
static inline const char *part_path(void)
{
    static char path[160];
    glob_t found;
    snprintf(path, sizeof(path), "%s/saved/columba-*.part", folder);
    const bool is_there = glob(path, 0, NULL, &found) == 0;
    snprintf(path, sizeof(path), "%s", is_there ? found.gl_pathv[0] : "");
    globfree(&found);
    return is_there ? path : NULL;
}

static inline enum columba_error_code save(const char *url, const char *directory)
{
    char into[96];
    snprintf(into, sizeof(into), "%s/saved", folder);
    const struct columba_secure_download file = {
        .url = url, .folder = into, .directory = directory};
    return ended(columba_secure_save(ann, &file, NULL));
}

/* A file's id and a number: no other rows have such keys. */
#define CHUNK_KEY_BYTES (ID_BYTES + 4u)

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_ann, end_ann)

int test_secure_file_faults(void);

#endif
