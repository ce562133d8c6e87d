/*
 * Where the commands keep a user's store: $XDG_DATA_HOME/columba/USER/DEVICE, one file for each
 * device; of a keyspace that is named in a folder of that, @KEYSPACE.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/columba/columba_commands.h"

#define HOST_BYTES 100

char *command_device(const struct tool *tool)
{
    const char *named = tool_device(tool, NULL);
    if (named != NULL) {
        return strdup(named);
    }
    char host[HOST_BYTES] = "";
    char *device = NULL;
    gethostname(host, sizeof(host) - 1);
    return asprintf(&device, "terminal of %s", host) >= 0 ? device : NULL;
}

/* A name as that of a file: letters and digits of ASCII, and what else there is as %XX. */
static void put_name(FILE *out, const char *name)
{
    for (; *name; name++) {
        bool is_plain = (*name >= 'a' && *name <= 'z') || (*name >= 'A' && *name <= 'Z') ||
                        (*name >= '0' && *name <= '9') || *name == '-' || *name == '_';
        if (is_plain) {
            fputc(*name, out);
        } else {
            fprintf(out, "%%%02X", (unsigned char)*name);
        }
    }
}

/* With the folders above the file. */
static bool make_folders(char *path)
{
    bool is_made = true;
    for (char *end = strchr(path + 1, '/'); end && is_made; end = strchr(end + 1, '/')) {
        *end = '\0';
        is_made = mkdir(path, 0700) == 0 || errno == EEXIST;
        *end = '/';
    }
    return is_made;
}

char *command_store_path(const struct tool *tool, const char *user, const char *device, bool is_new)
{
    const char *keyspace = tool_keyspace(tool);
    const char *data = getenv("XDG_DATA_HOME");
    const char *home = getenv("HOME");
    char *path = NULL;
    size_t bytes = 0;
    bool has_data = data && data[0] == '/';
    if (!has_data && (!home || home[0] != '/')) {
        return NULL;
    }
    FILE *out = open_memstream(&path, &bytes);
    if (!out) {
        return NULL;
    }
    fprintf(out, "%s%s/columba/", has_data ? data : home, has_data ? "" : "/.local/share");
    if (keyspace) { /* no user's folder has an @ */
        fputc('@', out);
        put_name(out, keyspace);
        fputc('/', out);
    }
    put_name(out, user);
    fputc('/', out);
    put_name(out, device);
    if (fclose(out) != 0 || (is_new && !make_folders(path))) {
        free(path);
        return NULL;
    }
    return path;
}
