/*
 * The state of a CHANGE, and its parts that wait for nothing. request/change.c has the steps, and
 * only it reads, writes and responds.
 */
#ifndef COLUMBA_NODE_CORE_REQUEST_CHANGE_CHANGE_H
#define COLUMBA_NODE_CORE_REQUEST_CHANGE_CHANGE_H

#include "node/core/coordinator/attempts.h"
#include "node/core/coordinator/call_order.h"
#include "node/core/coordinator/members/blocks.h"
#include "node/core/state.h"
#include "proto/change.h"

struct change {
    struct id conversation;
    struct id message;
    struct id id;
    struct id actor;
    struct slice actor_name;
    struct slice content;  /* an edit's, or a mark */
    struct slice key;      /* the sub-key of what it changes */
    uint8_t kind;          /* enum change_kind */
    uint32_t flags;        /* enum change_flag */
    struct packed_row row; /* the message's, while the actor's times are read */
    /* What is stored now of what it changes. */
    struct slice sender;
    struct slice mentions; /* of a message that is deleted: who counts it */
    struct slice stored;   /* the cell's value; empty: none */
    uint64_t stored_stamp;
    uint64_t sent_stamp; /* of the message */
    bool is_end_to_end;  /* the message is encrypted for devices */
    bool is_moderator;   /* the actor is an admin or an owner; looked up only where it matters */
    bool needs_verdict;
    bool is_crowded;       /* it goes into a row of its own (crowd.h) */
    struct id affected[2]; /* whose message or pin it changes */
    struct blocks blocks;
    struct attempts attempts;
    uint8_t pin_pages;  /* looked through … */
    uint32_t pin_count; /* … and found there */
    /* Of an earlier attempt; 0: there was none, or it is not looked for. */
    uint64_t stamp;
    /* For a change that has no record yet. It is taken before the record is looked for: an attempt
     * that is held up after that must not win over what followed its retry. */
    uint64_t new_stamp;
    struct call_time call;
    uint64_t asked_ms; /* by the clock of who asks, which made the id as well */
};

/* ---- validation.c: the request by itself ---- */

enum columba_error change_validate(const struct core *core, const struct message_change *request);
/* Why a user cannot make this request; NULL: they can. */
const char *change_user_problem(const struct message_change *request);

/* ---- rules.c: who may change what ---- */

bool change_takes_away(const struct change *change);
bool change_is_backends(const struct change *change);
bool change_is_plaintext(const struct change *change);
/* Whether the actor's member row must be read before the rules are checked. */
bool change_needs_times(const struct op *op, const struct packed_row *row);
enum columba_error change_rules_check(const struct change *change, bool is_deleted, bool is_over);
/* The timestamp of what it would replace by something else; 0: nothing. */
uint64_t change_replaced(const struct change *change);
/* Whether the message is already as the change would leave it. */
bool change_holds(const struct change *change);
/* Whether it may be a retry whose record is gone. */
bool change_is_outlived(const struct core *core, const struct change *change);

/* ---- stored.c: the rows that were read ---- */

enum columba_error change_row_load(struct op *op, struct slice row, bool *out_is_deleted);
/* In place of change_row_load, for an expired message whose content is gone. */
void change_remnant_load(struct change *change);
bool change_has_record(const struct change *change, struct slice value);
/* Schedules a check of the file that the message has so far. */
void change_file_release(struct core *core, const struct change *change, struct slice row);

/* ---- mutation.c: the rows to write ---- */

struct change_record change_record_of(const struct change *change);
uint8_t change_column(const struct change *change);
/* Sets `stamp`, unless an earlier attempt has. Empty: no memory. */
struct slice change_pack(struct core *core, struct op *op, struct change *change);

#endif
