#include "node/shell/storage/format_record.h"

#include <stdio.h>

#include "node/shell/storage/node_file.h"

enum columba_error format_record_read(const json_t *record, struct formats *out_formats,
                                      char *out_text)
{
    json_t *member = json_object_get(record, "formats");
    json_int_t origin = 0;
    json_int_t stored = 0;
    json_int_t active = 0;
    const char *release = "";
    if (member == NULL) {
        *out_formats =
            record == NULL ? formats_new(CLUSTER_FORMAT_MAX) : formats_oldest(CLUSTER_FORMAT_MAX);
        return COLUMBA_OK;
    }
    if (json_unpack(member, "{s:I, s:I, s:I, s:s}", "origin", &origin, "stored", &stored, "active",
                    &active, "release", &release) != 0 ||
        origin < CLUSTER_FORMAT_MIN || active < CLUSTER_FORMAT_MIN || active > stored) {
        snprintf(out_text, NODE_FILE_TEXT_BYTES,
                 "node.json is corrupt (formats); restore a copy of it");
        return ERR_CORRUPT;
    }
    if (stored > CLUSTER_FORMAT_MAX) {
        snprintf(out_text, NODE_FILE_TEXT_BYTES,
                 "written by columba %.32s in format %lld; this is columba " COLUMBA_VERSION
                 ", which reads up to format %u. Nothing was changed: start that release or a "
                 "newer one",
                 release, (long long)stored, CLUSTER_FORMAT_MAX);
        return ERR_NEWER_FORMAT;
    }
    *out_formats = (struct formats){.supported = CLUSTER_FORMAT_MAX,
                                    .origin = origin < CLUSTER_FORMAT_MAX ? (uint16_t)origin
                                                                          : CLUSTER_FORMAT_MAX,
                                    .stored = (uint16_t)stored,
                                    .active = (uint16_t)active};
    return COLUMBA_OK;
}

bool format_record_write(json_t *record, const struct formats *formats)
{
    json_t *member =
        json_pack("{s:i, s:i, s:i, s:s}", "origin", formats->origin, "stored", formats->stored,
                  "active", formats->active, "release", COLUMBA_VERSION);
    return json_object_set_new(record, "formats", member) == 0;
}
