/* Options and hooks for which RocksDB's C API has no setter. It accepts them by name. */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_NAMED_H
#define COLUMBA_NODE_STORE_ROCKSDB_NAMED_H

#include <rocksdb/c.h>

#ifdef __cplusplus
extern "C" {
#endif

#include "base/assert.h"

/* `setting` is "key=value". Every tested release accepts it, or the process ends. */
void rocksdb_named_set(rocksdb_options_t *options, const char *setting);

#ifdef __cplusplus
}

#include <rocksdb/env.h>
#include <rocksdb/utilities/object_registry.h>

#include <mutex>
#include <type_traits>
#include <utility>

/*
 * Makes `hook` the option `key`. `Hook` is RocksDB's base class. The options own the hook, except
 * for an Env, which must outlive them.
 *
 * A name cannot carry a store's keys or counters. So the registered factory returns the caller's
 * object: RocksDB runs it on this thread, while it parses the setting. That name reaches no file,
 * because RocksDB stores the hook's own Name().
 */
template <class Hook>
void rocksdb_named_hook_set(rocksdb_options_t *options, const std::string &key,
                            std::type_identity_t<Hook> *hook)
{
    static constexpr char NAME[] = "columba.offered";
    static thread_local Hook *offered = nullptr;
    static std::once_flag registered;
    std::call_once(registered, [] {
        rocksdb::ObjectLibrary::Default()->AddFactory<Hook>(
            NAME, [](const std::string &, std::unique_ptr<Hook> *owner, std::string *) {
                owner->reset(std::is_same_v<Hook, rocksdb::Env> ? nullptr : offered);
                return std::exchange(offered, nullptr);
            });
    });
    offered = hook;
    rocksdb_named_set(options, (key + "=" + NAME).c_str());
    COLUMBA_ASSERT(offered == nullptr); /* RocksDB ignores some names that it cannot find */
}
#endif

#endif
