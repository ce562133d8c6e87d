/*
 * A device as its row knows it, in the partition of its user: its name, how far it has got, when it
 * was heard last, and whether it was unlinked.
 *
 *   seen       [unix ms u64][session u64][presence u8]: the latest wins, by its first bytes
 *   confirmed  coordinator/position.h
 *   unlinked   [unix ms u64]: when; it is for good, so no session can write itself back in
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_DEVICE_ROW_H
#define COLUMBA_NODE_CORE_COORDINATOR_DEVICE_ROW_H

#include "base/id.h"
#include "node/core/replica/session/session.h"
#include "node/store/row/row.h"

/* A device that is there is heard at least this often, twice over: one that is not has gone without
 * a word. */
#define DEVICE_AWAY_MS 150000u
/* So long ago that the device's next session reports a gap. */
#define DEVICE_NEVER_CAUGHT_UP_MS 1u

struct device_row {
    struct id device;
    struct slice name;
    struct slice confirmed; /* positions */
    uint64_t seen_ms;
    uint64_t caught_up_ms; /* when it had everything last; 0: never */
    uint64_t unlinked_ms;  /* 0: never */
    uint64_t loaded_ms;    /* first_load.h; 0: no load preceded its first session */
    bool is_there;         /* it said no goodbye */
    bool has_lapsed;       /* … but stopped polling, so no session knows a later time */
};

/* Views into the row. False: it is none. */
bool device_row_show(const struct packed_row *packed, struct device_row *out_row);
/* Known, and not unlinked. */
bool device_is_linked(const struct device_row *row);

/* A device's registration for notifications (request/device_set.c). */
struct device_token {
    struct slice user; /* names */
    struct slice device;
    struct slice token;
    uint64_t registered; /* the write timestamp */
};

/* Views into a row of TABLE_DEVICE. False: the device has no token. */
bool device_token_find(struct slice row, struct device_token *out_token);

#endif
