#include "node/shell/storage/node_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum columba_error json_file_read(const char *directory, const char *name, json_t **out_json,
                                  char out_text[NODE_FILE_TEXT_BYTES])
{
    char path[PATH_MAX];
    json_error_t problem;
    snprintf(path, sizeof path, "%s/%s", directory, name);
    FILE *file = fopen(path, "rbe");
    if (file == NULL && errno == ENOENT) {
        *out_json = NULL;
        return COLUMBA_OK;
    }
    if (file == NULL) {
        snprintf(out_text, NODE_FILE_TEXT_BYTES, "cannot read %.50s: %s", name, strerror(errno));
        return ERR_IO;
    }
    errno = 0; /* jansson does not tell want of memory from bad syntax */
    json_t *json = json_loadf(file, JSON_REJECT_DUPLICATES, &problem);
    const bool lacks_memory = json == NULL && errno == ENOMEM;
    fclose(file);
    if (lacks_memory) {
        snprintf(out_text, NODE_FILE_TEXT_BYTES, "out of memory");
        return ERR_NO_MEMORY;
    }
    if (!json_is_object(json)) {
        json_decref(json);
        snprintf(out_text, NODE_FILE_TEXT_BYTES, "%.50s is corrupt (%.150s); restore a copy of it",
                 name, problem.text);
        return ERR_CORRUPT;
    }
    *out_json = json;
    return COLUMBA_OK;
}

enum columba_error node_file_read(const char *directory, json_t **out_json,
                                  char out_text[NODE_FILE_TEXT_BYTES])
{
    return json_file_read(directory, "node.json", out_json, out_text);
}

int file_make(const char *path)
{
    return unlink(path) != 0 && errno != ENOENT
               ? -1
               : open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0640);
}

static bool file_write(const char *path, const char *text)
{
    int file = file_make(path);
    if (file < 0) {
        return false;
    }
    size_t left = strlen(text);
    while (left > 0) {
        ssize_t written = write(file, text, left);
        if (written <= 0) {
            break;
        }
        text += written;
        left -= (size_t)written;
    }
    bool done = left == 0 && fsync(file) == 0;
    return close(file) == 0 && done;
}

bool folder_sync(const char *directory)
{
    int file = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (file < 0) {
        return false;
    }
    bool done = fsync(file) == 0;
    close(file);
    return done;
}

enum columba_error json_file_write(const char *directory, const char *name, const json_t *json,
                                   char out_text[NODE_FILE_TEXT_BYTES])
{
    char path[PATH_MAX];
    char beside[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", directory, name);
    snprintf(beside, sizeof beside, "%s/%s.new", directory, name);
    char *text = json_dumps(json, JSON_INDENT(2));
    if (text == NULL) {
        snprintf(out_text, NODE_FILE_TEXT_BYTES, "out of memory");
        return ERR_NO_MEMORY;
    }
    bool done = file_write(beside, text) && rename(beside, path) == 0 && folder_sync(directory);
    int why = errno;
    free(text);
    if (!done) {
        snprintf(out_text, NODE_FILE_TEXT_BYTES, "cannot write %.100s: %s", name, strerror(why));
        return ERR_IO;
    }
    return COLUMBA_OK;
}

enum columba_error node_file_write(const char *directory, const json_t *json,
                                   char out_text[NODE_FILE_TEXT_BYTES])
{
    return json_file_write(directory, "node.json", json, out_text);
}
