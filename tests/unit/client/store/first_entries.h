/* Archive entries under the first entry key, as every release writes them. */
#ifndef COLUMBA_TESTS_FIRST_ENTRIES_H
#define COLUMBA_TESTS_FIRST_ENTRIES_H

#include "client/store/archive/archive_entry.h"

static inline struct archive_keys keys_derived(const struct recovery_key *recovery)
{
    struct archive_keys derived = {.recovery = *recovery};
    archive_keys_derive(&derived);
    return derived;
}

static inline struct id first_entry_place(const struct recovery_key *recovery,
                                          const struct archive_entry *entry)
{
    const struct archive_keys derived = keys_derived(recovery);
    return archive_entry_place(&derived, entry);
}

static inline struct slice first_entry_seal(const struct recovery_key *recovery,
                                            const struct archive_entry *entry, struct arena *into)
{
    const struct archive_keys derived = keys_derived(recovery);
    return archive_entry_seal(&derived, &derived.shared.first, entry, into);
}

static inline enum columba_error first_entry_open(const struct recovery_key *recovery,
                                                  struct slice place, struct slice sealed,
                                                  struct arena *into, struct archive_entry *out)
{
    const struct archive_keys derived = keys_derived(recovery);
    return archive_entry_open(&derived.shared.first, place, sealed, into, out);
}

#endif
