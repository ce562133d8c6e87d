#include <rocksdb/rate_limiter.h>

#include <memory>

#include "node/store/rocksdb_handles.h"

extern "C" {
#include "node/store/rocksdb_upkeep.h"
#include "node/store/write_rate.h"
}

namespace
{

using namespace rocksdb;

class Limiter : public RateLimiter
{
  public:
    explicit Limiter(uint64_t bytes_per_s)
    {
        write_rate_init(&rate_, bytes_per_s);
    }

    ~Limiter() override
    {
        write_rate_clear(&rate_);
    }

    /* A compaction is low, unless commits wait for it. */
    using RateLimiter::Request;
    void Request(int64_t bytes, Env::IOPriority priority) override
    {
        write_rate_wait(&rate_, static_cast<uint64_t>(bytes), priority != Env::IO_LOW);
    }

    int64_t GetSingleBurstBytes() const override
    {
        return static_cast<int64_t>(write_rate_piece_bytes(&rate_));
    }

    int64_t GetBytesPerSecond() const override
    {
        return static_cast<int64_t>(rate_.bytes_per_s);
    }

    /* Nobody asks for these three. */
    void SetBytesPerSecond(int64_t) override
    {
    }

    int64_t GetTotalBytesThrough(Env::IOPriority) const override
    {
        return 0;
    }

    int64_t GetTotalRequests(Env::IOPriority) const override
    {
        return 0;
    }

  private:
    write_rate rate_;
};

} // namespace

void rocksdb_upkeep_limit(rocksdb_options_t *options, uint64_t bytes_per_s)
{
    options->rep.rate_limiter = std::make_shared<Limiter>(bytes_per_s);
}
