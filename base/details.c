#include "base/details.h"

#include <string.h>

#include "base/limits.h"
#include "base/name.h"
#include "base/utf8.h"

const char *avatar_problem(struct slice avatar)
{
    return avatar.size > AVATAR_MAX_BYTES || line_problem(avatar) != NULL
               ? "an avatar must be one line of at most 2048 bytes of UTF-8"
               : NULL;
}

static bool text_take(struct slice *rest, struct slice *out_text)
{
    for (size_t i = 0; i < rest->size; i++) {
        if (rest->data[i] == 0) {
            *out_text = slice_of(rest->data, i);
            *rest = slice_of(rest->data + i + 1, rest->size - i - 1);
            return true;
        }
    }
    return false;
}

bool fields_next(struct slice *rest, struct slice *out_name, struct slice *out_value)
{
    return text_take(rest, out_name) && text_take(rest, out_value);
}

const char *fields_problem(struct slice fields)
{
    struct slice names[FIELDS_MAX];
    size_t bytes = 0;
    for (size_t count = 0; fields.size > 0; count++) {
        struct slice name;
        struct slice value;
        if (!fields_next(&fields, &name, &value) || !utf8_is_valid(value)) {
            return "a field's value must be UTF-8 text";
        }
        bytes += name.size + value.size;
        if (count == FIELDS_MAX || bytes > FIELDS_MAX_BYTES) {
            return "there may be at most 16 fields, of 4096 bytes together";
        }
        if (name.size > COLUMN_NAME_MAX_BYTES || name_problem(name) != NULL) {
            return "a field's name must be 1 to 64 bytes of UTF-8 in Normalization Form C, without "
                   "control characters";
        }
        for (size_t i = 0; i < count; i++) {
            if (slice_equal(names[i], name)) {
                return "two fields have the same name";
            }
        }
        names[count] = name;
    }
    return NULL;
}

const char *details_problem(struct slice avatar, struct slice fields)
{
    const char *problem = avatar_problem(avatar);
    return problem != NULL ? problem : fields_problem(fields);
}

struct slice title_digest_take(struct slice *value)
{
    if (value->size < TITLE_SUFFIX_BYTES ||
        memcmp(value->data + value->size - TITLE_SUFFIX_BYTES, TITLE_DIGEST_MARK,
               strlen(TITLE_DIGEST_MARK)) != 0) {
        return slice_of(NULL, 0);
    }
    value->size -= TITLE_SUFFIX_BYTES;
    return slice_of(value->data + value->size + strlen(TITLE_DIGEST_MARK), TITLE_DIGEST_BYTES);
}
