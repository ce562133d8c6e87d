/* Which token ranges can meet a consistency level without some nodes. */
#ifndef COLUMBA_CLIENT_TOOLS_AVAILABILITY_H
#define COLUMBA_CLIENT_TOOLS_AVAILABILITY_H

#include "tools/columbactl/survey.h"

struct shortfall {
    const char *level;
    size_t ranges; /* that cannot meet it; 0: all can */
};

/*
 * The first level that the keyspace cannot meet with the nodes that are keys of `usable`: of its
 * two defaults, and QUORUM, which compare-and-set needs. A local level must be met in every data
 * centre. The ring must be stable.
 */
struct shortfall availability_check(const struct survey *survey, const json_t *keyspace,
                                    const json_t *usable);

enum failure_domain { FAILURE_OF_NODE, FAILURE_OF_RACK };

/* The nodes whose failure, or that of their rack, makes a range miss one of those levels although
 * all other nodes are up. A new object that maps each node's name to the level. */
json_t *availability_weak_points(const struct survey *survey, const json_t *keyspace,
                                 enum failure_domain domain);

#endif
