#include <rocksdb/flush_block_policy.h>
#include <rocksdb/utilities/object_registry.h>

#include <algorithm>
#include <mutex>

extern "C" {
#include "node/store/rocksdb/rocksdb_blocks.h"
}

#define POLICY_NAME "columba.blocks"

namespace
{

using namespace rocksdb;

/* With the rest of its last partition, and compressed, a block is then about one disk page. */
constexpr size_t BLOCK_MIN_BYTES = 4096;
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
        const bool begins = bytes_ >= (token == token_ ? max_bytes_ : BLOCK_MIN_BYTES);
        token_ = token;
        bytes_ = (begins ? 0 : bytes_) + key.size() + value.size();
        return begins;
    }

  private:
    size_t max_bytes_;
    size_t bytes_ = 0;
    uint64_t token_ = 0;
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
