#include "node/upgrade/format_record.h"

#include <stdio.h>

#include "base/assert.h"

/* 0.1.0 wrote no such member. */
static enum columba_error member_read(json_t *member, struct formats *out_formats, char *out_text)
{
    json_int_t origin = STORED_FORMAT_MIN;
    json_int_t stored = STORED_FORMAT_MIN;
    json_int_t active = STORED_FORMAT_MIN;
    const char *release = "";
    const bool is_read = member == nullptr ||
                         json_unpack(member, "{s:I, s:I, s:I, s:s}", "origin", &origin, "stored",
                                     &stored, "active", &active, "release", &release) == 0;
    if (!is_read || origin < STORED_FORMAT_MIN || active < STORED_FORMAT_MIN || active > stored) {
        snprintf(out_text, FORMAT_RECORD_TEXT_BYTES,
                 "node.json is corrupt (formats); restore a copy of it");
        return ERR_CORRUPT;
    }
    if (stored > CLUSTER_FORMAT_MAX) {
        snprintf(out_text, FORMAT_RECORD_TEXT_BYTES,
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

enum columba_error format_record_read(const json_t *record, struct formats *out_formats,
                                      char out_text[FORMAT_RECORD_TEXT_BYTES])
{
    COLUMBA_ASSERT(record != nullptr);
    struct formats formats;
    const enum columba_error error =
        member_read(json_object_get(record, "formats"), &formats, out_text);
    if (error != COLUMBA_OK) {
        return error;
    }
    const json_int_t format = json_integer_value(json_object_get(record, "format"));
    if (format > DIRECTORY_FORMAT_RING && format != formats.stored) {
        snprintf(out_text, FORMAT_RECORD_TEXT_BYTES,
                 "written by a newer version (format %lld; this version reads %u); start it with "
                 "that version",
                 (long long)format, CLUSTER_FORMAT_MAX);
        return ERR_NEWER_FORMAT;
    }
    if (format < DIRECTORY_FORMAT) {
        snprintf(out_text, FORMAT_RECORD_TEXT_BYTES,
                 "written by an older version (format %lld); copy the stopped cluster into a new "
                 "one with columba-convert, or start it with that version",
                 (long long)format);
        return ERR_OLDER_FORMAT;
    }
    *out_formats = formats;
    return COLUMBA_OK;
}

bool format_record_write(json_t *record, const struct formats *formats)
{
    COLUMBA_ASSERT(formats->active >= CLUSTER_FORMAT_MIN && formats->active <= formats->stored);
    json_t *member =
        json_pack("{s:i, s:i, s:i, s:s}", "origin", formats->origin, "stored", formats->stored,
                  "active", formats->active, "release", COLUMBA_VERSION);
    return json_object_set_new(record, "formats", member) == 0 &&
           json_object_set_new(record, "format", json_integer(formats->stored)) == 0;
}
