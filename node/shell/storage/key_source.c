#include "node/shell/storage/key_source.h"

#include <errno.h>
#include <sodium.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include "base/data_keys.h"

/* One byte more shows that there is too much. */
#define TEXT_BYTES (DATA_KEYS_TEXT_MAX_BYTES + 1u)

/* False: out_problem (DATA_KEYS_PROBLEM_BYTES) says why, as below. */
static bool stream_read(FILE *stream, struct data_keys *keys, char *out_problem)
{
    uint8_t text[TEXT_BYTES];
    setvbuf(stream, NULL, _IONBF, 0); /* a buffer would keep a copy */
    size_t size = fread(text, 1, sizeof text, stream);
    snprintf(out_problem, DATA_KEYS_PROBLEM_BYTES, "%s", strerror(errno));
    bool is_read = !ferror(stream) && data_keys_parse(keys, slice_of(text, size), out_problem);
    sodium_memzero(text, size);
    return is_read;
}

static bool file_read(const char *path, struct data_keys *keys, char *out_problem)
{
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        snprintf(out_problem, DATA_KEYS_PROBLEM_BYTES, "%s%s", strerror(errno),
                 errno == EACCES ? "; give the file to the node's user with chown" : "");
        return false;
    }
    bool is_read = stream_read(file, keys, out_problem);
    fclose(file);
    return is_read;
}

/* What a command that failed has printed may be a part of the keys only. */
static bool command_read(const char *command, struct data_keys *keys, char *out_problem)
{
    FILE *output = popen(command, "re");
    if (output == NULL) {
        snprintf(out_problem, DATA_KEYS_PROBLEM_BYTES, "%s", strerror(errno));
        return false;
    }
    bool is_read = stream_read(output, keys, out_problem);
    int status = pclose(output);
    if (status != 0) {
        snprintf(out_problem, DATA_KEYS_PROBLEM_BYTES, "it failed (%s %d)",
                 WIFEXITED(status) ? "exit code" : "signal",
                 WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status));
    }
    return is_read && status == 0;
}

bool key_source_read(struct config *config, char *out_text)
{
    char problem[DATA_KEYS_PROBLEM_BYTES] = "out of memory";
    const char *path = config->data_key_file;
    if (*path == '\0' && *config->data_key_command == '\0') {
        return true;
    }
    struct data_keys *keys = sodium_malloc(sizeof *keys);
    if (keys != NULL && (*path != '\0' ? file_read(path, keys, problem)
                                       : command_read(config->data_key_command, keys, problem))) {
        config->data_keys = keys;
        /* A core file would have the memtables and the cache in it, in the plain. */
        (void)setrlimit(RLIMIT_CORE, &(const struct rlimit){0, 0});
        return true;
    }
    sodium_free(keys);
    /* A command may hold a password. */
    snprintf(out_text, CONFIG_PROBLEM_BYTES, "%s%s: %s",
             *path != '\0' ? "data_key_file " : "data_key_command", path, problem);
    return false;
}

void key_source_forget(struct config *config)
{
    sodium_free(config->data_keys);
    config->data_keys = NULL;
}
