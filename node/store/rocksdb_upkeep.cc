#include <rocksdb/listener.h>
#include <rocksdb/rate_limiter.h>
#include <rocksdb/sst_file_manager.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <memory>
#include <mutex>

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

class Claims : public EventListener
{
  public:
    void OnCompactionBegin(DB *, const CompactionJobInfo &job) override
    {
        uint64_t bytes = 0;
        for (const std::string &path : job.input_files) {
            struct stat table;
            bytes += stat(path.c_str(), &table) == 0 ? static_cast<uint64_t>(table.st_size) : 0;
        }
        const std::lock_guard<std::mutex> lock(mutex_);
        bytes_of_job_[job.job_id] = bytes;
    }

    void OnTableFileCreated(const TableFileCreationInfo &table) override
    {
        const std::lock_guard<std::mutex> lock(mutex_);
        const auto job = bytes_of_job_.find(table.job_id);
        if (job != bytes_of_job_.end()) {
            job->second -= std::min(job->second, table.file_size);
        }
    }

    void OnCompactionCompleted(DB *, const CompactionJobInfo &job) override
    {
        const std::lock_guard<std::mutex> lock(mutex_);
        bytes_of_job_.erase(job.job_id);
    }

    uint64_t Bytes()
    {
        uint64_t bytes = 0;
        const std::lock_guard<std::mutex> lock(mutex_);
        for (const auto &job : bytes_of_job_) {
            bytes += job.second;
        }
        return bytes;
    }

  private:
    std::mutex mutex_;
    std::map<int, uint64_t> bytes_of_job_;
};

/* RocksDB's limit of all tables ends the database's writing when a flush reaches it. So it is set
 * this much too high, and compactions alone have to leave as much unused. */
const int64_t FAR_BYTES = INT64_C(1) << 60;

} // namespace

void rocksdb_upkeep_limit(rocksdb_options_t *options, uint64_t bytes_per_s)
{
    options->rep.rate_limiter = std::make_shared<Limiter>(bytes_per_s);
}

void rocksdb_upkeep_watch(rocksdb_options_t *options)
{
    options->rep.sst_file_manager.reset(NewSstFileManager(options->rep.env));
    options->rep.sst_file_manager->SetCompactionBufferSize(FAR_BYTES);
    options->rep.listeners = {std::make_shared<Claims>()};
}

void rocksdb_upkeep_allow(const rocksdb_options_t *options, int64_t bytes)
{
    SstFileManager *tables = options->rep.sst_file_manager.get();
    if (tables != nullptr) {
        const uint64_t limit = static_cast<uint64_t>(FAR_BYTES + std::min(bytes, FAR_BYTES));
        tables->SetMaxAllowedSpaceUsage(limit + tables->GetTotalSize());
    }
}

upkeep_use rocksdb_upkeep_use(const rocksdb_options_t *options)
{
    SstFileManager *tables = options->rep.sst_file_manager.get();
    if (tables == nullptr) {
        return {0, 0};
    }
    return {tables->GetTotalSize(), static_cast<Claims &>(*options->rep.listeners[0]).Bytes()};
}

void rocksdb_upkeep_compact(rocksdb_t *database, rocksdb_column_family_handle_t *family,
                            const rocksdb_compactoptions_t *options, char **errptr)
{
    const Status status = database->rep->CompactRange(options->rep, family->rep, nullptr, nullptr);
    if (!status.ok()) {
        *errptr = strdup(status.ToString().c_str());
    }
}
