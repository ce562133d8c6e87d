/* What the files of administration commands share: one command that was asked for, its answers. */
#ifndef COLUMBA_NODE_SHELL_ADMIN_CALL_H
#define COLUMBA_NODE_SHELL_ADMIN_CALL_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

struct node;
struct request;
struct ring_change;
struct topology_factor_spec;
struct topology_keyspace;

struct call {
    struct node *node;
    struct request *request;
    const struct slice *arguments;
    uint32_t argument_count;
    const char *usage;
};

/* Takes the report; NULL: there was no memory for it. */
void answer_json(struct node *node, struct request *request, json_t *report);
void answer_usage(const struct call *call);

/* The argument at that place is this word. */
static inline bool call_says(const struct call *call, uint32_t place, const char *word)
{
    return call->argument_count > place && slice_equal(call->arguments[place], slice_of_text(word));
}

/* The argument at that place, which is there. False: it is not only digits, or beyond 32 bits. */
bool call_number(const struct call *call, uint32_t place, uint32_t *out_number);

/* Who is in the ring: admin_ring.c. */
void topology_run(const struct call *call);
void decommission_run(const struct call *call);
void removenode_run(const struct call *call);
void move_run(const struct call *call);
/* Has the change made, or told what it would do (--dry-run), once nobody has anything left to do of
 * an earlier one; answers in any case. */
void ring_change_run(const struct call *call, const struct ring_change *change);
/* The same for what moves no range: nobody who is there may use an older version, and that is all.
 */
void ring_note_run(const struct call *call, const struct ring_change *change);
/* Its arguments without a last "--dry-run", which both of these heed. */
uint32_t call_given_count(const struct call *call);
/* How many replicas there are: admin_alter.c. */
void alter_run(const struct call *call);
/* "dc1=3,dc2=3"; there is room for DATACENTERS_MAX. False: it is something else. */
bool factors_read(struct slice text, struct topology_factor_spec *factors, uint32_t *out_count);
/* "read=LOCAL_QUORUM,write=QUORUM", or one of them. */
bool levels_read(struct slice text, struct ring_change *change);
/* monitor/monitor.c */
void activity_run(const struct call *call);
void top_run(const struct call *call);
void console_run(const struct call *call);
/* admin_upgrade.c */
void upgrade_run(const struct call *call);
/* admin_keyspace.c */
void keyspace_run(const struct call *call);
/* NULL: there is none of this name, and the call is answered. */
const struct topology_keyspace *keyspace_find(const struct call *call, struct slice name);

/* What a node holds, on its disk and beside: admin_data.c. */
void verify_run(const struct call *call);
void compact_run(const struct call *call);
void datakeys_run(const struct call *call);
void snapshot_run(const struct call *call);
void backup_run(const struct call *call);

#endif
