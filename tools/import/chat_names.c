#include "tools/import/chat_names.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include <unicase.h>

#include "base/assert.h"
#include "base/utf8.h"
#include "tools/import/input.h"

#define DAY_SECONDS 86400

static long offset_at(time_t seconds)
{
    struct tm parts = {0};
    localtime_r(&seconds, &parts);
    return parts.tm_gmtoff;
}

int64_t chat_local_time_ms(int64_t local_s, int64_t last_ms)
{
    long before = offset_at(local_s - DAY_SECONDS);
    long after = offset_at(local_s + DAY_SECONDS);
    int64_t first_s = local_s - before;
    bool is_after = before != after && offset_at(local_s - after) == after &&
                    (offset_at(first_s) != before || first_s * 1000 < last_ms);
    return (is_after ? local_s - after : first_s) * 1000;
}

bool chat_time_ms(const struct chat_time *time, int64_t last_ms, int64_t *out_ms)
{
    struct tm parts = {.tm_year = time->year - 1900,
                       .tm_mon = time->month - 1,
                       .tm_mday = time->day,
                       .tm_hour = time->second / 3600,
                       .tm_min = time->second / 60 % 60,
                       .tm_sec = time->second % 60};
    if (time->year < 1900 || time->year > 9999 || time->month < 1 || time->month > 12 ||
        time->day < 1 || time->day > 31 || time->second < 0 || time->second >= DAY_SECONDS) {
        return false;
    }
    time_t seconds = timegm(&parts);
    /* The 31st of a month of 30 days became another one. */
    if (parts.tm_mon != time->month - 1) {
        return false;
    }
    *out_ms = chat_local_time_ms(seconds, last_ms);
    return true;
}

/* How many bytes of a mark that is not seen begin here; *out_is_space: a space in its stead. */
static size_t mark_at(struct slice text, bool *out_is_space)
{
    static const char *const hidden[] = {"\u200e", "\u200f", "\u202a", "\u202b",
                                         "\u202c", "\u202d", "\u202e", "\u2066",
                                         "\u2067", "\u2068", "\u2069", "\ufeff"};
    static const char *const spaces[] = {"\u00a0", "\u202f", "\u2007", "\t"};
    *out_is_space = false;
    for (size_t i = 0; i < sizeof(hidden) / sizeof(hidden[0]); i++) {
        size_t size = strlen(hidden[i]);
        if (text.size >= size && memcmp(text.data, hidden[i], size) == 0) {
            return size;
        }
    }
    for (size_t i = 0; i < sizeof(spaces) / sizeof(spaces[0]); i++) {
        size_t size = strlen(spaces[i]);
        if (text.size >= size && memcmp(text.data, spaces[i], size) == 0) {
            *out_is_space = true;
            return size;
        }
    }
    return 0;
}

void chat_name_clean(struct slice name, char *out_name)
{
    size_t used = 0;
    while (name.size > 0) {
        bool is_space;
        size_t mark = mark_at(name, &is_space);
        size_t length = mark > 0 ? mark : utf8_length(name);
        length = length > 0 ? length : 1;
        bool is_blank = is_space || name.data[0] == ' ';
        if (used + 4 > COLUMBA_NAME_MAX_BYTES) {
            break;
        }
        if (is_blank && used > 0) {
            out_name[used++] = ' ';
        } else if (mark == 0 && !is_blank) {
            memcpy(&out_name[used], name.data, length);
            used += length;
        }
        name = slice_of(name.data + length, name.size - length);
    }
    while (used > 0 && out_name[used - 1] == ' ') {
        used--;
    }
    COLUMBA_ASSERT(used <= COLUMBA_NAME_MAX_BYTES);
    out_name[used] = '\0';
}

/* A part of a path, without what programs put around the name of a chat. */
static void name_of_part(struct slice part, char *out_name)
{
    static const char *const prefixes[] = {"WhatsApp Chat with ", "WhatsApp Chat - "};
    static const char *const endings[] = {".gz",  ".xz",  ".zst", ".bz2",        ".tar",
                                          ".zip", ".txt", ".log", ".weechatlog", ".json"};
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    snprintf(name, sizeof(name), "%.*s", (int)part.size, (const char *)part.data);
    for (char *dot = strchr(name, '.'); dot; dot = strchr(dot + 1, '.')) {
        if (fnmatch(".@(log|txt|weechatlog)" INPUT_ROTATED "?(.gz)", dot, FNM_EXTMATCH) == 0) {
            dot[1 + strcspn(dot + 1, ".-")] = '\0';
        }
    }
    for (size_t i = 0; i < sizeof(endings) / sizeof(endings[0]); i++) {
        size_t size = strlen(name);
        size_t ending = strlen(endings[i]);
        if (size > ending && strcasecmp(&name[size - ending], endings[i]) == 0) {
            name[size - ending] = '\0';
        }
    }
    const char *begin = name;
    for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
        size_t size = strlen(prefixes[i]);
        begin = strncmp(begin, prefixes[i], size) == 0 ? begin + size : begin;
    }
    chat_name_clean(slice_of_text(begin), out_name);
}

static bool is_any(const char *text, const char *const *patterns)
{
    while (*patterns && fnmatch(*patterns, text, 0) != 0) {
        patterns++;
    }
    return *patterns != NULL;
}

/* The part of the path that ends at `end`. */
static struct slice part_before(const char *path, const char *end)
{
    const char *begin = end;
    while (begin > path && begin[-1] != '/') {
        begin--;
    }
    return slice_of(begin, (size_t)(end - begin));
}

bool chat_conversation_name(struct chat_reading *reading, char *out_name)
{
    if (reading->options->conversation) {
        chat_name_clean(slice_of_text(reading->options->conversation), out_name);
        return true;
    }
    return chat_name_of_path(reading, reading->file->path, out_name);
}

bool chat_name_of_path(struct chat_reading *reading, const char *path, char *out_name)
{
    static const char *const streams[] = {
        "-", "-/_chat*", "/dev/stdin", "/dev/stdin/_chat*", "/dev/fd/*", "/proc/*/fd/*", NULL};
    /* Files of different chats have these names, which would make one conversation of them. */
    static const char *const common[] = {"",
                                         ".",
                                         "..",
                                         "_chat",
                                         "_chat[ (-]*",
                                         "[12][0-9][0-9][0-9]-[01][0-9]-[0-3][0-9]",
                                         "[12][09][0-9][0-9][01][0-9][0-3][0-9]",
                                         NULL};
    struct slice file = part_before(path, path + strlen(path));
    name_of_part(file, out_name);
    if (is_any(out_name, common)) {
        /* Only a folder that is named: the current one is where anything may have been unpacked. */
        const char *end = (const char *)file.data;
        while (end > path && end[-1] == '/') {
            end--;
        }
        name_of_part(part_before(path, end), out_name);
    }
    if (is_any(path, streams) || is_any(out_name, common)) {
        return chat_reading_fail(
            reading,
            "cannot derive a conversation name from the file name: pass --conversation NAME");
    }
    return true;
}

void chat_name_replace(struct chat_reading *reading, char *const *pairs, char *name)
{
    const size_t size = strlen(name);
    for (size_t i = 0; pairs && pairs[i]; i++) {
        if (strncmp(pairs[i], name, size) == 0 && pairs[i][size] == '=' && pairs[i][size + 1]) {
            chat_name_clean(slice_of_text(pairs[i] + size + 1), name);
            json_object_set_new_nocheck(json_child(reading->log->renames, "used"), pairs[i],
                                        json_true());
            return;
        }
    }
}

static bool folded_add(struct name_index *index, const char *name, uint32_t *out_number)
{
    name += strspn(name, " ");
    size_t size = 0;
    char *folded = (char *)u8_casefold((const uint8_t *)name, strlen(name) + 1, NULL, UNINORM_NFKC,
                                       NULL, &size);
    for (; folded && size > 1 && strchr(" .", folded[size - 2]); size--) {
        folded[size - 2] = '\0';
    }
    bool is_added = folded && name_index_add(index, folded, out_number);
    free(folded);
    return is_added;
}

int chat_names_find_similar(const struct name_index *names, const char *out_pair[2])
{
    struct name_index folded;
    int result = 0;
    name_index_init(&folded, names->arena);
    for (uint32_t i = 0, first; result == 0 && i < names->count; i++) {
        if (!folded_add(&folded, names->names[i], &first)) {
            result = -1;
        } else if (first < i) {
            out_pair[0] = names->names[first];
            out_pair[1] = names->names[i];
            result = 1;
        }
    }
    name_index_clear(&folded);
    return result;
}

void chat_mentions_add_id(struct chat_mentions *mentions, const struct columba_id *id)
{
    size_t at = 0;
    while (at < mentions->count && memcmp(&mentions->users[at], id, sizeof(*id)) < 0) {
        at++;
    }
    if (at < mentions->count && memcmp(&mentions->users[at], id, sizeof(*id)) == 0) {
        return;
    }
    if (mentions->count == COLUMBA_MENTIONS_MAX) {
        mentions->has_too_many = true;
        return;
    }
    memmove(&mentions->users[at + 1], &mentions->users[at], (mentions->count - at) * sizeof(*id));
    mentions->users[at] = *id;
    mentions->count++;
}

void chat_mentions_add(struct chat_mentions *mentions, const char *name)
{
    char user[COLUMBA_NAME_MAX_BYTES + 1];
    if (mentions && chat_name_normalize(name, user)) {
        const struct columba_id id = columba_user_id(user);
        chat_mentions_add_id(mentions, &id);
    }
}

void chat_mentions_attach(struct chat_reading *reading, const struct chat_mentions *mentions,
                          struct columba_envelope *envelope, struct chat_entry *entry)
{
    if (mentions->has_too_many) {
        chat_reading_leave_out(reading, entry->line, "a mention after a message's first 64");
    }
    if (mentions->count > 0 || mentions->has_everybody) {
        *envelope = (struct columba_envelope){.mentions = mentions->users,
                                              .mention_count = mentions->count,
                                              .mentions_everybody = mentions->has_everybody};
        entry->envelope = envelope;
        entry->may_lack_mentions = true;
    }
}

struct file_kind {
    const char *ending;
    uint8_t type;
    const char *media_type;
};

static struct file_kind kind_of_file(const char *name)
{
    static const struct file_kind kinds[] = {
        {".jpg", COLUMBA_TYPE_IMAGE, "image/jpeg"},
        {".jpeg", COLUMBA_TYPE_IMAGE, "image/jpeg"},
        {".png", COLUMBA_TYPE_IMAGE, "image/png"},
        {".gif", COLUMBA_TYPE_IMAGE, "image/gif"},
        {".webp", COLUMBA_TYPE_IMAGE, "image/webp"},
        {".heic", COLUMBA_TYPE_IMAGE, "image/heic"},
        {".mp4", COLUMBA_TYPE_VIDEO, "video/mp4"},
        {".mov", COLUMBA_TYPE_VIDEO, "video/quicktime"},
        {".3gp", COLUMBA_TYPE_VIDEO, "video/3gpp"},
        {".webm", COLUMBA_TYPE_VIDEO, "video/webm"},
        {".opus", COLUMBA_TYPE_AUDIO, "audio/ogg"},
        {".ogg", COLUMBA_TYPE_AUDIO, "audio/ogg"},
        {".m4a", COLUMBA_TYPE_AUDIO, "audio/mp4"},
        {".mp3", COLUMBA_TYPE_AUDIO, "audio/mpeg"},
        {".aac", COLUMBA_TYPE_AUDIO, "audio/aac"},
        {".amr", COLUMBA_TYPE_AUDIO, "audio/amr"},
        {".wav", COLUMBA_TYPE_AUDIO, "audio/wav"},
        {".pdf", COLUMBA_TYPE_FILE, "application/pdf"},
    };
    const char *ending = strrchr(name, '.');
    for (size_t i = 0; ending && i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        if (strcasecmp(ending, kinds[i].ending) == 0) {
            return kinds[i];
        }
    }
    return (struct file_kind){"", COLUMBA_TYPE_FILE, "application/octet-stream"};
}

uint8_t chat_type_of_file(const char *name)
{
    return kind_of_file(name).type;
}

const char *chat_media_type_of_file(const char *name)
{
    return kind_of_file(name).media_type;
}
