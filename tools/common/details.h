/* The avatar and application fields of a conversation or a profile, as options and as output. */
#ifndef COLUMBA_TOOLS_COMMON_DETAILS_H
#define COLUMBA_TOOLS_COMMON_DETAILS_H

#include <columba_profile.h>

#include "cli/tool.h"

struct details_options {
    char *avatar;
    char **assignments;
    const struct columba_attribute *fields; /* after details_parse; NULL: none were given */
    struct columba_attribute storage[COLUMBA_FIELDS_MAX + 1];
};

struct poptOption details_avatar_option(struct details_options *options);
struct poptOption details_field_option(struct details_options *options);
/* False: reported as a usage error. */
bool details_parse(struct tool *tool, struct details_options *options);
void details_clear(struct details_options *options);

/* Both leave out what is not set. The first returns `object`. */
json_t *details_add_json(json_t *object, const char *avatar,
                         const struct columba_attribute *fields);
void details_print(const char *avatar, const struct columba_attribute *fields);
/* {"user"} and, where set, "name", "avatar", "fields", "hides_presence" and "is_suspended". */
json_t *profile_to_json(const struct columba_profile *profile);

#endif
