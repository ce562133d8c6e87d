#include "tools/import/table/table_value.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>

#include "cli/csv_text.h"

#define NULL_WORDS                                                                                 \
    "NULL,null,Null,\\N,NA,N/A,n/a,#N/"                                                            \
    "A,<NA>,NaN,nan,NaT,None,nil,undefined,(null),(NULL),<null>,[NULL]"
/* Every integer of this many digits is a double. */
#define FLOAT_DIGITS_MAX 15
#define GROUP "[0-9][0-9][0-9]"

static bool matches(struct slice value, const char *pattern)
{
    char text[64];
    snprintf(text, sizeof(text), "%.*s", (int)value.size, (const char *)value.data);
    return fnmatch(pattern, text, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

bool table_value_is_one_of(struct slice value, const char *words)
{
    while (*words) {
        const size_t size = strcspn(words, ",");
        if (slice_equal(value, slice_of(words, size))) {
            return true;
        }
        words += size + (words[size] == ',');
    }
    return false;
}

bool table_value_is_null(struct slice value, const char *words)
{
    return words ? table_value_is_one_of(value, words)
                 : value.size < sizeof("undefined") && table_value_is_one_of(value, NULL_WORDS);
}

static bool is_integer(struct slice value)
{
    size_t at = value.size > 1 && value.data[0] == '-';
    while (at < value.size && isdigit(value.data[at])) {
        at++;
    }
    return at > 0 && at == value.size;
}

bool table_value_is_number(struct slice value)
{
    return is_integer(table_value_without_decimals(value)) || table_value_is_grouped(value) ||
           table_value_is_mangled(value);
}

struct slice table_value_without_decimals(struct slice value)
{
    size_t size = value.size;
    while (size > 0 && value.data[size - 1] == '0') {
        size--;
    }
    const bool has_point = size > 0 && size < value.size && value.data[size - 1] != 0 &&
                           strchr(".,", value.data[size - 1]);
    return has_point && is_integer(slice_of(value.data, size - 1)) ? slice_of(value.data, size - 1)
                                                                   : value;
}

bool table_value_is_grouped(struct slice value)
{
    return value.size > 4 && value.data[value.size - 4] != 0 &&
           strchr(",.' \xa0\xaf", value.data[value.size - 4]) &&
           matches(value, "[1-9]?([0-9])?([0-9])@(+(@([,' ]|\u00a0|\u202f)" GROUP ")|." GROUP
                          "?(." GROUP "))");
}

bool table_value_is_mangled(struct slice value)
{
    const struct slice whole = table_value_without_decimals(value);
    if (whole.size < value.size) {
        return whole.size - (value.data[0] == '-') > FLOAT_DIGITS_MAX;
    }
    if (value.size > 0 && value.data[0] != 0 && strchr("=#'", value.data[0])) {
        return csv_text_is_guarded(value) ||
               matches(value, "@(=\"*\"|#@(REF|VALUE|NUM|DIV/0)\\!|#NAME[?])");
    }
    /* Without a point or a sign, "1e18" could be hexadecimal. */
    const size_t second = value.size > 0 && value.data[0] == '-' ? 2 : 1;
    return value.size > second && strchr(".,eE", value.data[second]) &&
           matches(value, "?(-)[1-9]@([.,]+([0-9])e?([+])|e[+])?([0-2])[0-9]");
}

bool table_value_is_set(struct slice value)
{
    return value.size > 0 &&
           !matches(value, "@(|0|0.0|f|false|n|no|?(-)infinity|@(0000|0001|9999|1970-01)-*)");
}
