#include "tests/mls/faulty.h"

#include <stdio.h>

static unsigned cases, places;

void fault_next_case(void)
{
    cases++;
    places = 0;
}

bool fault_comes(const char *call)
{
    if (cases == 1) {
        printf("place %s\n", call);
    }
    return ++places == cases - 1;
}

enum mls_error fault_error(const char *call, enum mls_error result)
{
    return fault_comes(call) ? MLS_ERR_LIMIT : result;
}

bool fault_false(const char *call, bool result)
{
    return !fault_comes(call) && result;
}

int fault_bytes(const char *call, int result, uint8_t *bytes, size_t size)
{
    if (fault_comes(call)) {
        bytes[size - 1] ^= 1;
    }
    return result;
}

int fault_buffer(const char *call, int result, struct mls_buffer *buffer)
{
    return fault_bytes(call, result, buffer->data, buffer->size);
}
