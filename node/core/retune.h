/* Changes the timeouts, rates and quotas of a running core. */
#ifndef COLUMBA_NODE_CORE_RETUNE_H
#define COLUMBA_NODE_CORE_RETUNE_H

#include "node/core/core.h"

/* Between steps. Other members of `config` are ignored, and repair must stay enabled or disabled.
 * False: no memory, and nothing has changed. */
bool core_retune(struct core *core, const struct core_config *config);
/* Forgets what was used if the limits differ. False: as above. */
bool quota_retune(struct quota *quota, struct memory *memory, const struct quota_limits *limits);

#endif
