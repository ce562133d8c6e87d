#include "base/repeated_options.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"

/* Several times what the largest command has. */
#define OPTIONS_MAX 128

/* A copy of a table that stores nothing, and makes popt return each option's position plus 1. */
struct shadow {
    struct poptOption rows[OPTIONS_MAX + 1];
    bool is_watched[OPTIONS_MAX];
    bool may_be_empty[OPTIONS_MAX];
    char *values[OPTIONS_MAX];
    int count;
};

static bool is_end(const struct poptOption *row)
{
    return row->longName == NULL && row->shortName == '\0' && row->arg == NULL;
}

static void row_add(struct shadow *shadow, const struct poptOption *row)
{
    const unsigned type = row->argInfo & POPT_ARG_MASK;
    const bool has_value = type != POPT_ARG_NONE && type != POPT_ARG_VAL;
    COLUMBA_ASSERT(shadow->count < OPTIONS_MAX && row->longName != NULL);
    shadow->rows[shadow->count] = (struct poptOption){
        .longName = row->longName,
        .shortName = row->shortName,
        .argInfo = has_value ? POPT_ARG_STRING : POPT_ARG_NONE,
        .val = shadow->count + 1,
    };
    shadow->is_watched[shadow->count] = has_value && type != POPT_ARG_ARGV;
    shadow->may_be_empty[shadow->count] = row->val == OPTION_MAY_BE_EMPTY;
    shadow->count++;
}

static void table_add(struct shadow *shadow, const struct poptOption *table)
{
    for (; !is_end(table); table++) {
        if ((table->argInfo & POPT_ARG_MASK) != POPT_ARG_INCLUDE_TABLE) {
            row_add(shadow, table);
            continue;
        }
        for (const struct poptOption *row = table->arg; !is_end(row); row++) {
            row_add(shadow, row);
        }
    }
}

void repeated_options_find(int argc, const char **argv, const struct poptOption *table,
                           unsigned flags, void (*found)(void *context, const char *name),
                           void *context)
{
    struct shadow shadow = {0};
    table_add(&shadow, table);
    poptContext parser = poptGetContext(NULL, argc, argv, shadow.rows, flags);
    for (int code = poptGetNextOpt(parser); code > 0; code = poptGetNextOpt(parser)) {
        const int index = code - 1;
        char *earlier = shadow.values[index];
        char *value = shadow.is_watched[index] ? poptGetOptArg(parser) : NULL;
        if (earlier != NULL && value != NULL && strcmp(earlier, value) != 0) {
            shadow.is_watched[index] = false;
            found(context, shadow.rows[index].longName);
        }
        free(earlier);
        shadow.values[index] = value;
    }
    for (int i = 0; i < shadow.count; i++) {
        free(shadow.values[i]);
    }
    poptFreeContext(parser);
}

void repeated_option_print(void *program, const char *name)
{
    fprintf(stderr, "%s: " REPEATED_OPTION_WARNING "\n", (const char *)program, name);
}

const char *empty_option_find(int argc, const char **argv, const struct poptOption *table,
                              unsigned flags)
{
    struct shadow shadow = {0};
    const char *name = NULL;
    table_add(&shadow, table);
    poptContext parser = poptGetContext(NULL, argc, argv, shadow.rows, flags);
    for (int code = poptGetNextOpt(parser); code > 0; code = poptGetNextOpt(parser)) {
        char *value = poptGetOptArg(parser);
        if (name == NULL && value != NULL && *value == '\0' && !shadow.may_be_empty[code - 1]) {
            name = shadow.rows[code - 1].longName;
        }
        free(value);
    }
    poptFreeContext(parser);
    return name;
}
