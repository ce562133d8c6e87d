#include "proto/message.h"

const char *message_type_name(uint32_t type)
{
    switch (type) {
#define X(name, number, member, Type)                                                              \
    case MESSAGE_##name:                                                                           \
        return #name;
        MESSAGE_TYPES(X)
#undef X
    default:
        return "UNKNOWN";
    }
}

bool message_is_told(uint32_t type)
{
    return type == MESSAGE_OUTBOX_DONE || type == MESSAGE_TELL || type == MESSAGE_NEWS ||
           type == MESSAGE_RELAYED || type == MESSAGE_DEAD_RUN;
}
