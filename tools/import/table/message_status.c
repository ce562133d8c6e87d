#include "tools/import/table/message_status.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/assert.h"
#include "tools/import/chat_format.h"
#include "tools/import/table/csv_header.h"

static uint8_t status_named(struct slice word)
{
    static const char *const names[] = {[COLUMBA_RECEIPT_SENT] = "sent unread",
                                        [COLUMBA_RECEIPT_DELIVERED] = "delivered",
                                        [COLUMBA_RECEIPT_READ] = "read seen"};
    for (int status = COLUMBA_RECEIPT_SENT; status <= COLUMBA_RECEIPT_READ; status++) {
        if (csv_name_is(word, names[status])) {
            return (uint8_t)status;
        }
    }
    return 0;
}

bool chat_csv_status_is_valid(const char *mapping)
{
    const char *equals = strrchr(mapping, '=');
    return equals != NULL && status_named(slice_of_text(equals + 1)) != 0;
}

static uint8_t status_of(char *const *mappings, struct slice value)
{
    for (size_t i = 0; mappings != NULL && mappings[i] != NULL; i++) {
        const char *equals = strrchr(mappings[i], '=');
        COLUMBA_ASSERT(equals != NULL);
        if (slice_equal(value, slice_of(mappings[i], (size_t)(equals - mappings[i])))) {
            return status_named(slice_of_text(equals + 1));
        }
    }
    return status_named(value);
}

uint8_t message_status_read(struct message_statuses *statuses, struct chat_reading *reading,
                            struct slice value, uint64_t line)
{
    if (reading->options->csv.is_all_read) {
        return 0;
    }
    const uint8_t status = status_of(reading->options->csv.statuses, value);
    if (status == 0 && value.size > 0 && statuses->unknown_line == 0) {
        statuses->unknown_line = line;
        snprintf(statuses->unknown, sizeof(statuses->unknown), "%.*s", (int)value.size,
                 (const char *)value.data);
    }
    statuses->has_pending |= status != 0 && status != COLUMBA_RECEIPT_READ;
    reading->log->has_states |= status != 0;
    return status;
}

/* A column without "sent" or "delivered" may be about something else, such as moderation. */
bool message_statuses_check(const struct message_statuses *statuses, struct chat_reading *reading)
{
    if (statuses->unknown_line == 0) {
        return true;
    }
    if (statuses->has_pending) {
        return chat_reading_fail(reading,
                                 "line %" PRIu64 ": the status '%s' is unknown: pass --status "
                                 "'%s=sent' (or delivered, or read), or --all-read",
                                 statuses->unknown_line, statuses->unknown, statuses->unknown);
    }
    chat_reading_note(reading,
                      "the status '%s', first in line %" PRIu64 ", is unknown and makes no message "
                      "unread (see --status)",
                      statuses->unknown, statuses->unknown_line);
    return true;
}
