#include <rocksdb/flush_block_policy.h>
#include <rocksdb/utilities/object_registry.h>

#include <algorithm>
#include <mutex>

extern "C" {
#include "node/store/rocksdb/hooks/rocksdb_blocks.h"
}

#define POLICY_NAME "columba.blocks"

namespace
{

using namespace rocksdb;

/* With the rest of its last partition, and compressed, a block is then about one disk page. */
constexpr size_t BLOCK_MIN_BYTES = 4096;
/* Sends and previews read only the beginning of a conversation. */
constexpr size_t HEAD_BYTES = 6144;
constexpr size_t TOKEN_BYTES = 8;

class Policy final : public FlushBlockPolicy
{
  public:
    explicit Policy(size_t max_bytes) : max_bytes_(max_bytes)
    {
    }

    /* True: this row begins a new block. */
    bool Update(const Slice &key, const Slice &value) override
    {
        uint64_t token = 0;
        memcpy(&token, key.data(), std::min(key.size(), TOKEN_BYTES));
        const bool is_first = token != token_;
        const bool ends_head = !is_first && is_in_head_ && partition_bytes_ >= HEAD_BYTES;
        const bool begins = ends_head || bytes_ >= (is_first ? BLOCK_MIN_BYTES : max_bytes_);
        const size_t row_bytes = key.size() + value.size();
        token_ = token;
        is_in_head_ = is_first || (is_in_head_ && !begins);
        partition_bytes_ = (is_first ? 0 : partition_bytes_) + row_bytes;
        bytes_ = (begins ? 0 : bytes_) + row_bytes;
        return begins;
    }

  private:
    size_t max_bytes_;
    size_t bytes_ = 0;
    uint64_t token_ = 0;
    size_t partition_bytes_ = 0;
    bool is_in_head_ = false; /* the partition began in this block */
};

class Factory final : public FlushBlockPolicyFactory
{
  public:
    const char *Name() const override
    {
        return POLICY_NAME;
    }

    FlushBlockPolicy *NewFlushBlockPolicy(const BlockBasedTableOptions &options,
                                          const BlockBuilder & /*builder*/) const override
    {
        return new Policy(options.block_size);
    }
};

FlushBlockPolicyFactory *factory_create(const std::string & /*name*/,
                                        std::unique_ptr<FlushBlockPolicyFactory> *owner,
                                        std::string * /*error*/)
{
    *owner = std::make_unique<Factory>();
    return owner->get();
}

} // namespace

const char *rocksdb_blocks_option(void)
{
    static std::once_flag registered;
    std::call_once(registered, [] {
        ObjectLibrary::Default()->AddFactory<FlushBlockPolicyFactory>(POLICY_NAME, factory_create);
    });
    return "block_based_table_factory={flush_block_policy_factory=" POLICY_NAME "}";
}
