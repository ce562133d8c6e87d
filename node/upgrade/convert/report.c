#include <stdarg.h>
#include <stdlib.h>

#include "node/upgrade/convert/convert.h"

#define EXIT_FAILED 2

__attribute__((format(printf, 1, 0))) static void say(const char *format, va_list arguments,
                                                      const char *end)
{
    fputs("columba-convert: ", stderr);
    vfprintf(stderr, format, arguments);
    fprintf(stderr, "%s\n", end);
}

void convert_say(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    say(format, arguments, "");
    va_end(arguments);
}

void convert_fail(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    say(format, arguments, "");
    va_end(arguments);
    /* Not exit: RocksDB's static objects must not be destroyed while a store is open. */
    _Exit(EXIT_FAILED);
}

void convert_loss(const struct convert *convert, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    say(format, arguments, convert->accepts_loss ? " (accepted with --accept-data-loss)" : "");
    va_end(arguments);
    if (!convert->accepts_loss) {
        convert_fail("nothing was written; to convert the rest anyway, add --accept-data-loss");
    }
}
