/*
 * secure send … --attach FILE [--type TYPE] [PLACE]: the file goes first
 * secure save USER URL [PATH] [PLACE]: {"path", "name", "type", "bytes"}
 *
 * PLACE: --directory DIRECTORY, or --endpoint URL [--endpoint-ca FILE]
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/printable.h"
#include "tools/columba/encryption/secure_device.h"

/* The authorization is no option: every user of the machine can read those. */
static struct columba_endpoint endpoint_of(const struct file_place *place)
{
    return (struct columba_endpoint){.url = place->endpoint,
                                     .authorization = getenv("COLUMBA_ENDPOINT_AUTHORIZATION"),
                                     .ca_file = place->ca_file};
}

bool secure_attach(struct tool *tool, struct columba_secure *secure, const char *path,
                   const char *type, const struct file_place *place,
                   struct columba_future **out_file)
{
    const struct columba_secure_upload attach = {.size = sizeof(attach),

                                                 .path = path,
                                                 .type = type,
                                                 .directory = place->directory,
                                                 .endpoint = endpoint_of(place),
                                                 .conversation = tool->arguments[2]};
    *out_file = columba_secure_attach(secure, &attach, NULL);
    return tool_wait(tool, *out_file, "uploading %s", path);
}

bool secure_save(struct tool *tool, struct columba_secure *secure, const struct file_place *place)
{
    const char *path = tool->argument_count > 3 ? tool->arguments[3] : NULL;
    const struct columba_secure_download save = {.url = tool->arguments[2],
                                                 .path = path,
                                                 .directory = place->directory,
                                                 .endpoint = endpoint_of(place)};
    struct columba_future *saved = columba_secure_save(secure, &save, NULL);
    bool is_saved = tool_wait(tool, saved, "saving the file");
    const struct columba_secure_file *file = columba_future_secure_file(saved);
    if (is_saved && tool->is_json) {
        tool_print_json(tool, json_pack("{s:o, s:s, s:s, s:I}", "path", tool_json_text(file->path),
                                        "name", file->about.name, "type", file->about.type, "bytes",
                                        (json_int_t)file->about.bytes));
    } else if (is_saved) {
        printable_put(stdout, file->path);
        putchar('\n');
    }
    columba_future_destroy(saved);
    return is_saved;
}
