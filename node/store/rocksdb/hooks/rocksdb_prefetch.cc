#include "node/store/rocksdb/hooks/rocksdb_prefetch.h"

#include <mutex>
#include <utility>
#include <vector>

namespace
{

using namespace rocksdb;

enum class Mode : uint8_t { WAITING, COLLECTING, MISSED };

thread_local Mode mode = Mode::WAITING;
thread_local uint64_t blocks_read = 0;

struct Block {
    std::weak_ptr<FSRandomAccessFile> file; /* a compaction may delete it meanwhile */
    uint64_t offset;
    size_t size;
};

/* Further ones are read when their turn comes. */
constexpr size_t BLOCKS_MAX = 4096;

std::mutex blocks_mutex;
std::vector<Block> blocks;

IOStatus miss()
{
    mode = Mode::MISSED;
    /* As under the cache-only tier: seeks retry it, and rocksdb_status.c calls it a miss. */
    return status_to_io_status(Status::Incomplete());
}

class Table final : public FSRandomAccessFileWrapper
{
  public:
    explicit Table(std::unique_ptr<FSRandomAccessFile> file)
        : FSRandomAccessFileWrapper(file.get()), file_(std::move(file))
    {
    }

    IOStatus Read(uint64_t offset, size_t size, const IOOptions &options, Slice *result,
                  char *scratch, IODebugContext *debug) const override
    {
        if (mode == Mode::WAITING) {
            blocks_read++;
            return target()->Read(offset, size, options, result, scratch, debug);
        }
        Note(offset, size);
        *result = Slice();
        return miss();
    }

    IOStatus Prefetch(uint64_t offset, size_t size, const IOOptions &options,
                      IODebugContext *debug) override
    {
        if (mode != Mode::WAITING) {
            return IOStatus::OK();
        }
        return target()->Prefetch(offset, size, options, debug);
    }

  private:
    void Note(uint64_t offset, size_t size) const
    {
        const std::lock_guard<std::mutex> lock(blocks_mutex);
        if (blocks.size() < BLOCKS_MAX) {
            blocks.push_back({file_, offset, size});
        }
    }

    std::shared_ptr<FSRandomAccessFile> file_;
};

class Files final : public FileSystemWrapper
{
  public:
    Files() : FileSystemWrapper(FileSystem::Default())
    {
    }

    const char *Name() const override
    {
        return "ColumbaPrefetch";
    }

    IOStatus NewRandomAccessFile(const std::string &path, const FileOptions &options,
                                 std::unique_ptr<FSRandomAccessFile> *file,
                                 IODebugContext *debug) override
    {
        if (mode != Mode::WAITING) {
            return miss();
        }
        IOStatus status = target()->NewRandomAccessFile(path, options, file, debug);
        if (status.ok()) {
            *file = std::make_unique<Table>(std::move(*file));
        }
        return status;
    }
};

} // namespace

std::shared_ptr<FileSystem> rocksdb_prefetch_files()
{
    return std::make_shared<Files>();
}

void rocksdb_prefetch_collect(void)
{
    mode = Mode::COLLECTING;
}

bool rocksdb_prefetch_has_missed(void)
{
    return mode == Mode::MISSED;
}

bool rocksdb_prefetch_end(void)
{
    const bool has_missed = rocksdb_prefetch_has_missed();
    mode = Mode::WAITING;
    return has_missed;
}

uint64_t rocksdb_blocks_read_take(void)
{
    return std::exchange(blocks_read, 0);
}

void rocksdb_prefetch_issue(void)
{
    std::vector<Block> taken;
    {
        const std::lock_guard<std::mutex> lock(blocks_mutex);
        taken.swap(blocks);
    }
    for (const Block &block : taken) {
        if (const auto file = block.file.lock()) {
            /* The repeated read reports any error. */
            file->Prefetch(block.offset, block.size, IOOptions(), nullptr).PermitUncheckedError();
        }
    }
}
