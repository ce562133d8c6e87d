/* What to use in place of nodetool's commands, as docs/reference/cassandra.md maps them. */
#ifndef COLUMBA_CLIENT_TOOLS_NODETOOL_H
#define COLUMBA_CLIENT_TOOLS_NODETOOL_H

/* A static sentence; NULL if the manual maps no such command. */
const char *nodetool_advice(const char *command);

#endif
