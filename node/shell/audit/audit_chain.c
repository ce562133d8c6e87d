#include "node/shell/audit/audit_chain.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* Of a file's end: more than any line has. */
#define TAIL_BYTES (1L << 20)

void audit_chain_add(struct audit_chain *chain, struct slice line)
{
    uint8_t hash[32];
    crypto_generichash(hash, sizeof hash, line.data, line.size, NULL, 0);
    sodium_bin2hex(chain->last, sizeof chain->last, hash, sizeof hash);
}

/* Of what getline has read. */
static struct slice without_break(const char *line, ssize_t size)
{
    return slice_of(line, (size_t)size - (line[size - 1] == '\n' ? 1 : 0));
}

bool audit_chain_resume(struct audit_chain *chain, const char *path)
{
    struct stat found;
    /* To read a pipe or a terminal would be to wait. */
    FILE *file = stat(path, &found) == 0 && S_ISREG(found.st_mode) ? fopen(path, "re") : NULL;
    if (file == NULL) {
        return false;
    }
    char *line = NULL;
    size_t room = 0;
    bool is_torn = false;
    (void)fseek(file, found.st_size > TAIL_BYTES ? found.st_size - TAIL_BYTES : 0, SEEK_SET);
    for (ssize_t size; (size = getline(&line, &room, file)) > 0;) {
        audit_chain_add(chain, without_break(line, size));
        is_torn = line[size - 1] != '\n';
    }
    free(line);
    fclose(file);
    return is_torn;
}

/* NULL: it follows. */
static const char *line_problem(const struct audit_chain *chain, struct slice line)
{
    json_t *object = json_loadb((const char *)line.data, line.size, JSON_REJECT_DUPLICATES, NULL);
    const json_t *previous = json_object_get(object, "previous");
    const bool is_first = *chain->last == '\0';
    const char *problem = NULL;
    if (!json_is_null(previous) && !json_is_string(previous)) {
        problem = "truncated, or not an audit record";
    } else if (!is_first && json_is_null(previous)) {
        problem = "the node started a new chain here, with no record of earlier lines";
    } else if (!is_first && strcmp(json_string_value(previous), chain->last) != 0) {
        problem = "hash mismatch: the previous line was changed, or lines were removed or added";
    }
    json_decref(object);
    return problem;
}

bool audit_chain_check(FILE *log, FILE *out)
{
    struct audit_chain chain = {.last = ""};
    uint64_t lines = 0, breaks = 0;
    char *line = NULL;
    size_t room = 0;
    for (ssize_t size; (size = getline(&line, &room, log)) > 0;) {
        const char *problem = line_problem(&chain, without_break(line, size));
        lines++;
        if (problem != NULL) {
            fprintf(out, "line %" PRIu64 ": %s\n", lines, problem);
            breaks++;
        }
        audit_chain_add(&chain, without_break(line, size));
    }
    const bool is_read = feof(log) != 0;
    if (!is_read) {
        fprintf(out, "line %" PRIu64 ": cannot be read: %s\n", lines + 1, strerror(errno));
    } else if (lines == 0) {
        fprintf(out, "the audit log is empty\n");
    } else {
        fprintf(out, "%" PRIu64 " lines, %s; the hash of the last line is %s\n", lines,
                breaks == 0 ? "the chain is intact" : "the chain is broken", chain.last);
    }
    free(line);
    return is_read && lines > 0 && breaks == 0;
}
