/* What members list in their signed capabilities (RFC 9420, 7.2), a rule that depends on it, and
 * identities that only read. Not part of the public API. */
#ifndef COLUMBA_MLS_GROUP_SUPPORT_H
#define COLUMBA_MLS_GROUP_SUPPORT_H

#include "client/mls/mls.h"

/* False for an empty leaf. */
bool mls_group_member_supports(const struct mls_group *group, uint32_t leaf, uint16_t extension);
/* Lets a group that mls_group_keep_plain restricts accept external commits of new members too. It
 * is not stored. */
void mls_group_allow_joins(struct mls_group *group, bool is_allowed);
/* Another member's identity without its private key, in the suite and environment of `like`. Its
 * groups must not send. They decrypt that member's own messages too, and ignore lifetimes, because
 * they follow commits of the past. */
enum mls_error mls_identity_create_reader(const struct mls_identity *like,
                                          struct slice basic_identity, struct slice signature_key,
                                          struct mls_identity **out);

#endif
