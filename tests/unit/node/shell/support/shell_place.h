/* A directory for each test, what lies in it, and what was said: in JSON, a text, or the log. */
#ifndef COLUMBA_TESTS_UNIT_SHELL_PLACE_H
#define COLUMBA_TESTS_UNIT_SHELL_PLACE_H

#include <errno.h>
#include <fnmatch.h>
#include <pthread.h>
#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "base/data_keys.h"
#include "base/log.h"
#include "base/wall_clock.h"
#include "node/shell/config/config.h"
#include "node/shell/storage/node_file.h"
#include "node/shell/os/path.h"
#include "tests/unit/support/call_faults.h"
#include "tests/unit/support/directory.h"

#define LENGTH_OF(array) (sizeof(array) / sizeof((array)[0]))

static char *place, *place_made;
static char started_in[PATH_MAX];
static char text[CONFIG_PROBLEM_BYTES];

/* Valid until some dozens more were made. */
__attribute__((format(printf, 1, 2))) static inline char *printed(const char *format, ...)
{
    static char texts[64][2 * PATH_MAX];
    static unsigned next;
    char *made = texts[next++ % LENGTH_OF(texts)];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(made, sizeof texts[0], format, arguments);
    va_end(arguments);
    return made;
}

/* ---- files, by their names from the place on ---- */

static inline const char *at(const char *name)
{
    return printed("%s/%s", place, name);
}

static inline bool is_there(const char *name)
{
    return access(at(name), F_OK) == 0;
}

/* As it was asked for: no umask takes anything from it. */
static inline mode_t mode_of(const char *name)
{
    struct stat found;
    assert_int_equal(stat(at(name), &found), 0);
    return found.st_mode & 0777;
}

static inline void folder_put(const char *name)
{
    char failed[PATH_MAX];
    assert_true(path_make(at(name), failed));
}

/* A new one, with the folders that lead to it. */
static inline void file_put(const char *name, const char *content)
{
    const char *slash = strrchr(name, '/');
    folder_put(printed("%.*s", slash == NULL ? 0 : (int)(slash - name), name));
    unlink(at(name));
    FILE *file = fopen(at(name), "w");
    assert_non_null(file);
    fputs(content, file);
    assert_int_equal(fclose(file), 0);
}

/* "": there is none. */
static inline const char *file_text(const char *name)
{
    static char content[64 * 1024];
    FILE *file = fopen(at(name), "r");
    content[file == NULL ? 0 : fread(content, 1, sizeof content - 1, file)] = '\0';
    if (file != NULL) {
        fclose(file);
    }
    return content;
}

/* In order, each with a space behind it. */
static inline const char *names_in(const char *folder)
{
    struct dirent64 **entries = NULL;
    char *names = printed("%s", "");
    const int count = scandir64(at(folder), &entries, NULL, alphasort64);
    for (int i = 0; i < count; i++) {
        if (strcmp(entries[i]->d_name, ".") != 0 && strcmp(entries[i]->d_name, "..") != 0) {
            strcat(strcat(names, entries[i]->d_name), " ");
        }
        free(entries[i]);
    }
    free(entries);
    return names;
}

/* ---- what was said ---- */

/* As a shell's pattern. */
#define assert_like(said, pattern)                                                                 \
    do {                                                                                           \
        const char *said_ = (said), *pattern_ = (pattern);                                         \
        if (said_ == NULL || fnmatch(pattern_, said_, 0) != 0) {                                   \
            fail_msg("\"%s\" is not like \"%s\"", said_ == NULL ? "(nothing)" : said_, pattern_);  \
        }                                                                                          \
    } while (0)

/* Each failure of a sweep once, a line each: without the place, with # for numbers and hashes. */
static char failures[8192];

static inline void failure_keep(enum columba_error error)
{
    char *line = printed("%s: ", error_name(error));
    for (const char *from = text; error != COLUMBA_OK && *from != '\0';) {
        const size_t digits = strspn(from, "0123456789abcdef");
        if (strncmp(from, place, strlen(place)) == 0) {
            from += strlen(place);
        } else {
            sprintf(line + strlen(line), "%c", digits >= 6 ? '#' : *from);
            from += digits >= 6 ? digits : 1;
        }
    }
    if (error != COLUMBA_OK && strstr(failures, strcat(line, "\n")) == NULL) {
        assert_true(strlen(failures) + strlen(line) < sizeof failures);
        strcat(failures, line);
    }
}

/* By keys and indices, with slashes between them. */
static inline json_t *member_at(const json_t *whole, const char *way)
{
    char *rest = NULL;
    json_t *member = (json_t *)(uintptr_t)whole;
    for (char *step = strtok_r(printed("%s", way), "/", &rest); step != NULL;
         step = strtok_r(NULL, "/", &rest)) {
        member = json_is_array(member) ? json_array_get(member, strtoul(step, NULL, 10))
                                       : json_object_get(member, step);
    }
    return member;
}

static inline uint64_t number_at(const json_t *whole, const char *way)
{
    assert_true(json_is_integer(member_at(whole, way)));
    return (uint64_t)json_integer_value(member_at(whole, way));
}

/* Without spaces or quotes, and with parentheses for brackets: {a:(1,b)}. "": it is not there. */
static inline const char *shown_at(const json_t *whole, const char *way)
{
    static char shown[64 * 1024];
    const size_t size = json_dumpb(member_at(whole, way), shown, sizeof shown - 1,
                                   JSON_COMPACT | JSON_ENCODE_ANY | JSON_SORT_KEYS);
    size_t used = 0;
    assert_true(size < sizeof shown);
    for (size_t i = 0; i < size; i++) {
        if (shown[i] != '"') {
            shown[used++] = shown[i] == '[' ? '(' : shown[i] == ']' ? ')' : shown[i];
        }
    }
    shown[used] = '\0';
    return shown;
}

static struct {
    pthread_mutex_t lock;
    size_t used;
    char lines[256 * 1024];
} heard = {.lock = PTHREAD_MUTEX_INITIALIZER};

static inline void line_hear(struct log *log, const char *line, size_t size)
{
    (void)log;
    if (getenv("COLUMBA_TEST_LOG") != NULL) {
        fwrite(line, 1, size, stderr);
    }
    pthread_mutex_lock(&heard.lock);
    if (heard.used + size < sizeof heard.lines) {
        memcpy(heard.lines + heard.used, line, size);
        heard.used += size;
        heard.lines[heard.used - 1] = '\0';
    }
    pthread_mutex_unlock(&heard.lock);
}

static inline uint64_t heard_at_ms(struct log *log)
{
    (void)log;
    return wall_clock_ms();
}

static inline struct log *heard_log(void)
{
    static struct log log = {.level = LOG_DEBUG, .write = line_hear, .now_unix_ms = heard_at_ms};
    return &log;
}

/* How many of its lines end like the pattern. */
static inline unsigned logged(const char *pattern)
{
    unsigned count = 0;
    const char *whole = printed("*%s", pattern);
    pthread_mutex_lock(&heard.lock);
    for (size_t from = 0; from < heard.used; from += strlen(heard.lines + from) + 1) {
        count += fnmatch(whole, heard.lines + from, 0) == 0;
    }
    pthread_mutex_unlock(&heard.lock);
    return count;
}

static inline void log_forget(void)
{
    pthread_mutex_lock(&heard.lock);
    heard.used = 0;
    pthread_mutex_unlock(&heard.lock);
}

/* ---- the rest ---- */

/* What comes next is of a later millisecond. */
static inline uint64_t moment_pass(void)
{
    const uint64_t now_ms = wall_clock_ms();
    while (wall_clock_ms() == now_ms) {
        usleep(200);
    }
    return now_ms;
}

/* BLAKE2b-256, in hexadecimal. */
static inline const char *hash_of(const char *content)
{
    uint8_t hash[32];
    crypto_generichash(hash, sizeof hash, (const uint8_t *)content, strlen(content), NULL, 0);
    return sodium_bin2hex(printed("%s", ""), 2 * sizeof hash + 1, hash, sizeof hash);
}

/* A manifest's entry, and its file in that node's folder, get another last digit. */
static inline void hash_spoil(const char *folder, json_t *entry)
{
    char *hash = printed("%s", shown_at(entry, "hash"));
    const char *was = at(printed("%s/files/%s", folder, hash));
    hash[63] = hash[63] == '0' ? '1' : '0';
    assert_int_equal(rename(was, at(printed("%s/files/%s", folder, hash))), 0);
    json_string_set(member_at(entry, "hash"), hash);
}

/* The first so many of the same row of keys. */
static inline struct data_keys *keys_up_to(uint32_t count)
{
    static struct data_keys keys[4];
    keys[count].count = count;
    for (uint32_t i = 0; i < count; i++) {
        data_key_derive((const uint8_t[DATA_KEY_BYTES]){(uint8_t)(i + 1)}, &keys[count].of[i]);
    }
    return &keys[count];
}

static inline const char *key_named(uint32_t number)
{
    char id[DATA_KEY_ID_TEXT_BYTES];
    data_key_id_text(keys_up_to(number)->of[number - 1].id, id);
    return printed("%s", id);
}

static inline int place_make(void **state)
{
    (void)state;
    place = place_made = directory_create();
    assert_non_null(getcwd(started_in, sizeof started_in));
    umask(0); /* the place itself is closed */
    text[0] = failures[0] = '\0';
    log_forget();
    return sodium_init() < 0;
}

/* From now on its path is nearly as long as a configuration allows. */
static inline void place_deepen(void)
{
    static char deep[1000];
    char failed[PATH_MAX];
    for (size_t i = (size_t)sprintf(deep, "%s/", place); i < sizeof deep - 1; i++) {
        deep[i] = i % 200 == 0 ? '/' : 'p';
    }
    place = deep;
    assert_true(path_make(place, failed));
}

static inline int place_remove(void **state)
{
    (void)state;
    fault_set(NULL, 0, 0);
    fault_free_bytes = -1;
    assert_int_equal(chdir(started_in), 0); /* the test may have gone to the place */
    directory_destroy(place_made);
    return 0;
}

#endif
