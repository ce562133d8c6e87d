#include <rocksdb/listener.h>
#include <rocksdb/rate_limiter.h>
#include <rocksdb/sst_file_manager.h>
#include <sys/stat.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstring>
#include <future>
#include <map>
#include <memory>
#include <mutex>

#include "node/store/rocksdb/hooks/rocksdb_handles.h"
#include "node/store/rocksdb/hooks/rocksdb_named.h"

extern "C" {
#include "node/store/rocksdb/compaction/rocksdb_upkeep.h"
#include "node/store/rocksdb/compaction/write_rate.h"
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

    write_rate *Rate()
    {
        return &rate_;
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
        return static_cast<int64_t>(write_rate_get(&rate_));
    }

    void SetBytesPerSecond(int64_t bytes_per_s) override
    {
        write_rate_set(&rate_, static_cast<uint64_t>(bytes_per_s));
    }

    /* Nobody asks for these two. */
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

/* 0: it is gone. */
uint64_t file_bytes(const std::string &path)
{
    struct stat file;
    return stat(path.c_str(), &file) == 0 ? static_cast<uint64_t>(file.st_size) : 0;
}

/* RocksDB's limit of all tables ends the database's writing when a flush reaches it. So it is set
 * this much too high, and compactions alone have to leave as much unused. */
const int64_t FAR_BYTES = INT64_C(1) << 60;

/* Freeing a large file at once blocks the disk, and so every commit, for a fifth of a second on a
 * file system that discards. Obsolete files are therefore renamed to *.trash and cut down in steps.
 */
const int64_t TRASH_BYTES_PER_S = INT64_C(256) << 20;
const uint64_t TRASH_STEP_BYTES = UINT64_C(2) << 20;
/* Once trash takes this share of the spare room, files are deleted at once. */
const double TRASH_SPARE_SHARE = 0.25;

constexpr std::chrono::milliseconds ASK_INTERVAL(100);

/* CompactRange stops at the deepest level that had a key of the range when it began, and an
 * automatic compaction may move an old version below that meanwhile. So the range gets a key of the
 * last level. */
void range_widen(DB &database, ColumnFamilyHandle *family, std::string &begin, std::string &end)
{
    ColumnFamilyMetaData space;
    database.GetColumnFamilyMetaData(family, &space);
    const std::vector<SstFileMetaData> &tables = space.levels.back().files;
    for (const SstFileMetaData &table : tables) {
        if (table.largestkey >= begin) {
            end = std::max(end, table.smallestkey >= begin ? table.smallestkey : table.largestkey);
            return;
        }
    }
    if (!tables.empty()) {
        begin = tables.back().largestkey;
    }
}

} // namespace

struct rocksdb_upkeep final : EventListener {
    const std::shared_ptr<Limiter> limiter;
    const std::shared_ptr<SstFileManager> tables;

    rocksdb_upkeep(uint64_t bytes_per_s, SstFileManager *manager)
        : limiter(std::make_shared<Limiter>(bytes_per_s)), tables(manager)
    {
    }

    void OnCompactionBegin(DB *, const CompactionJobInfo &job) override
    {
        uint64_t bytes = 0;
        for (const std::string &path : job.input_files) {
            bytes += file_bytes(path);
        }
        const std::lock_guard<std::mutex> lock(mutex_);
        jobs_[job.job_id] = {bytes, 0,
                             job.compaction_reason == CompactionReason::kManualCompaction};
    }

    void OnTableFileCreated(const TableFileCreationInfo &table) override
    {
        const std::lock_guard<std::mutex> lock(mutex_);
        const auto job = jobs_.find(table.job_id);
        if (job != jobs_.end()) {
            job->second.bytes -= std::min(job->second.bytes, table.file_size);
            job->second.written_bytes += table.file_size;
            asked_bytes_ += job->second.is_asked ? table.file_size : 0;
        }
    }

    void OnCompactionCompleted(DB *, const CompactionJobInfo &job) override
    {
        const std::lock_guard<std::mutex> lock(mutex_);
        jobs_.erase(job.job_id);
    }

    void OnFlushCompleted(DB *database, const FlushJobInfo &job) override
    {
        if (job.cf_name == kDefaultColumnFamilyName) {
            const std::lock_guard<std::mutex> lock(mutex_);
            flushed_ = std::max(flushed_.load(), job.largest_seqno);
        }
        database_ = database;
        changes_++;
    }

    /* RocksDB's file manager learns of these tables only at the next opening. The size is taken
     * under the lock, because a compaction may be deleting the table already. */
    void OnExternalFileIngested(DB *, const ExternalFileIngestionInfo &table) override
    {
        const std::lock_guard<std::mutex> lock(mutex_);
        if (const uint64_t bytes = file_bytes(table.internal_file_path); bytes > 0) {
            ingested_[table.internal_file_path] = bytes;
            ingested_bytes_ += bytes;
        }
    }

    void OnTableFileDeleted(const TableFileDeletionInfo &table) override
    {
        const std::lock_guard<std::mutex> lock(mutex_);
        if (const auto ingested = ingested_.extract(table.file_path)) {
            ingested_bytes_ -= ingested.mapped();
        }
    }

    uint64_t Changes() const
    {
        return changes_;
    }

    /* Every row that is still in a memtable is newer. */
    SequenceNumber Flushed() const
    {
        return flushed_;
    }

    DB *Database() const
    {
        return database_;
    }

    /* RocksDB does not tell listeners when CompactFiles begins and ends. */
    void Merge(const std::vector<std::string> &names, uint64_t bytes)
    {
        std::unique_lock<std::mutex> lock(mutex_);
        jobs_[MERGE_JOB] = {bytes, 0, false};
        lock.unlock();
        CompactionOptions options;
        options.compression = kDisableCompressionOption; /* as for any other table */
        Database()->CompactFiles(options, names, 0).PermitUncheckedError();
        lock.lock();
        jobs_.erase(MERGE_JOB);
        changes_++;
    }

    upkeep_use Use()
    {
        const uint64_t table_bytes = tables->GetTotalSize();
        const std::lock_guard<std::mutex> lock(mutex_);
        upkeep_use use = {table_bytes + ingested_bytes_, 0, asked_bytes_,
                          tables->GetTotalTrashSize(), 0};
        for (const auto &job : jobs_) {
            use.claimed_bytes += job.second.bytes;
            use.written_bytes += job.second.written_bytes;
        }
        return use;
    }

  private:
    struct Job {
        uint64_t bytes; /* yet to be written */
        uint64_t written_bytes;
        bool is_asked;
    };

    static constexpr int MERGE_JOB = -1;

    std::atomic<DB *> database_{nullptr};
    std::atomic<uint64_t> changes_{0};
    std::atomic<SequenceNumber> flushed_{0};
    std::mutex mutex_;
    std::map<int, Job> jobs_;
    uint64_t asked_bytes_ = 0;
    std::map<std::string, uint64_t> ingested_; /* bytes by path */
    uint64_t ingested_bytes_ = 0;
};

rocksdb_upkeep *rocksdb_upkeep_watch(rocksdb_options_t *options, uint64_t bytes_per_s)
{
    /* Logs become obsolete too, and are larger than their tables. */
    const int64_t trash_rate = std::max(TRASH_BYTES_PER_S, 4 * static_cast<int64_t>(bytes_per_s));
    DBOptions &database = options->rep;
    auto *upkeep =
        new rocksdb_upkeep(bytes_per_s, NewSstFileManager(database.env, nullptr, "", trash_rate,
                                                          true, nullptr, 0, TRASH_STEP_BYTES));
    upkeep->tables->SetCompactionBufferSize(FAR_BYTES);
    database.rate_limiter = upkeep->limiter;
    database.sst_file_manager = upkeep->tables;
    rocksdb_named_hook_set<EventListener>(options, "listeners", upkeep);
    return upkeep;
}

write_rate *rocksdb_upkeep_rate(rocksdb_upkeep *upkeep)
{
    return upkeep->limiter->Rate();
}

void rocksdb_upkeep_allow(rocksdb_upkeep *upkeep, int64_t bytes)
{
    if (upkeep != nullptr) {
        SstFileManager *tables = upkeep->tables.get();
        const uint64_t limit = static_cast<uint64_t>(FAR_BYTES + std::min(bytes, FAR_BYTES));
        tables->SetMaxAllowedSpaceUsage(limit + tables->GetTotalSize());
        tables->SetMaxTrashDBRatio(TRASH_SPARE_SHARE *
                                   static_cast<double>(std::max<int64_t>(bytes, 0)) /
                                   static_cast<double>(tables->GetTotalSize() + 1));
    }
}

upkeep_use rocksdb_upkeep_use(rocksdb_upkeep *upkeep)
{
    return upkeep == nullptr ? upkeep_use{} : upkeep->Use();
}

uint64_t rocksdb_upkeep_changes(rocksdb_upkeep *upkeep)
{
    return upkeep->Changes();
}

size_t rocksdb_upkeep_level0(rocksdb_upkeep *upkeep, upkeep_table *out_tables, size_t count_max)
{
    ColumnFamilyMetaData rows;
    const SequenceNumber flushed = upkeep->Flushed();
    upkeep->Database()->GetColumnFamilyMetaData(&rows);
    size_t count = 0;
    for (const SstFileMetaData &table : rows.levels[0].files) {
        if (table.being_compacted || table.largest_seqno > flushed || count == count_max) {
            break;
        }
        out_tables[count++] = {table.file_number, table.size};
    }
    return count;
}

void rocksdb_upkeep_merge(rocksdb_upkeep *upkeep, const upkeep_table *tables, size_t count)
{
    std::vector<std::string> names;
    uint64_t bytes = 0;
    for (size_t i = 0; i < count; i++) {
        names.push_back(std::to_string(tables[i].number) + ".sst");
        bytes += tables[i].bytes;
    }
    upkeep->Merge(names, bytes);
}

void rocksdb_upkeep_compact(rocksdb_t *database, rocksdb_column_family_handle_t *family,
                            upkeep_rewrite rewrite, const upkeep_range *range,
                            bool (*goes_on)(void *context), void *context, char **errptr)
{
    std::atomic<bool> is_stopped(!goes_on(context));
    DB &store = *database->rep;
    ColumnFamilyHandle *space = family->rep;
    CompactRangeOptions stoppable;
    stoppable.canceled = &is_stopped;
    if (rewrite == REWRITE_EVERY_TABLE) {
        /* kForceOptimized would skip the tables just written, but it ends the whole compaction at a
         * step that has only such tables. */
        stoppable.bottommost_level_compaction = BottommostLevelCompaction::kForce;
    }
    std::string begin, end;
    if (range != nullptr) {
        stoppable.bottommost_level_compaction = BottommostLevelCompaction::kSkip;
        begin.assign(range->begin, range->begin_size);
        end.assign(range->end, range->end_size);
        if (range->reaches_last_level) {
            range_widen(store, space, begin, end);
        }
    }
    const Slice bounds[] = {begin, end};
    const Slice *first = range == nullptr ? nullptr : &bounds[0];
    const Slice *last = range == nullptr ? nullptr : &bounds[1];
    /* The call waits to its end, so it has a thread; where none can be had it is made in get(). */
    std::future<Status> call =
        std::async([&] { return store.CompactRange(stoppable, space, first, last); });
    while (call.wait_for(ASK_INTERVAL) == std::future_status::timeout) {
        is_stopped = !goes_on(context) || is_stopped;
    }
    const Status status = call.get();
    if (!status.ok()) {
        *errptr = strdup(status.ToString().c_str());
    }
}
