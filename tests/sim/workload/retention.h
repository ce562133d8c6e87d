/*
 * Which retention holds for a message: that of the newest setting, if it was acknowledged before
 * the message was sent, and nobody has tried to change it until the send had ended. Between two
 * such spans nobody can tell.
 */
#ifndef COLUMBA_SIM_RETENTION_H
#define COLUMBA_SIM_RETENTION_H

#include <stdbool.h>
#include <stdint.h>

struct retention_span;

struct retention {
    struct retention_span *span; /* the newest; of the past ones the rest */
    bool is_changing;
};

/* Messages stay for ever. */
void retention_init(struct retention *retention);
void retention_clear(struct retention *retention);
/* Somebody tries to set it, until it is known. */
void retention_asked(struct retention *retention, uint64_t now_us);
void retention_known(struct retention *retention, uint32_t seconds, uint64_t now_us);
/* Of a message that was sent between these times; 0: for ever. False: nobody can tell. */
bool retention_of(const struct retention *retention, uint64_t from_us, uint64_t until_us,
                  uint32_t *out_seconds);

#endif
