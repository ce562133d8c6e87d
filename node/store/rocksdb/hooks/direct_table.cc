#include "node/store/rocksdb/hooks/direct_table.h"

#include <fcntl.h>
#include <linux/aio_abi.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <condition_variable>
#include <cstring>
#include <mutex>
#include <vector>

extern "C" {
#include "base/assert.h"
}

namespace
{

/* Suits the sectors of any common disk. */
constexpr size_t SECTOR_BYTES = 4096;
constexpr size_t BATCH_BLOCKS_MAX = 128;
/* These two bound the memory of blocks that were read, but that no thread has come for. */
constexpr size_t EXPECTED_BLOCKS_MAX = 1024;
constexpr size_t EXPECTED_BLOCK_MAX_BYTES = 24576;

struct AlignedDelete {
    void operator()(char *bytes) const
    {
        operator delete(bytes, std::align_val_t(SECTOR_BYTES));
    }
};

struct Block {
    std::weak_ptr<const int> fd; /* a compaction may delete the file meanwhile */
    uint64_t offset = 0;
    size_t size = 0;
    std::unique_ptr<char, AlignedDelete> sectors;
    size_t read_bytes = 0; /* of `sectors` */
    enum { QUEUED, READING, READ } state = QUEUED;
};

using Blocks = std::vector<std::shared_ptr<Block>>;

size_t lead_bytes(const Block &block)
{
    return block.offset % SECTOR_BYTES;
}

bool is_complete(const Block &block)
{
    return block.read_bytes >= lead_bytes(block) + block.size;
}

/* Returns their size. */
size_t sectors_allocate(Block &block)
{
    const size_t bytes = roundup(lead_bytes(block) + block.size, SECTOR_BYTES);
    block.sectors.reset(static_cast<char *>(operator new(bytes, std::align_val_t(SECTOR_BYTES))));
    return bytes;
}

/* Stops at the end of the file. False: see errno. */
bool block_read(int fd, Block &block)
{
    const size_t bytes = sectors_allocate(block);
    size_t &done = block.read_bytes;
    COLUMBA_ASSERT(done == 0);
    while (!is_complete(block) && done % SECTOR_BYTES == 0) {
        const auto at = static_cast<off_t>(block.offset - lead_bytes(block) + done);
        const ssize_t got = pread(fd, block.sectors.get() + done, bytes - done, at);
        if (got > 0) {
            done += static_cast<size_t>(got);
        } else if (got == 0 || errno != EINTR) {
            return got == 0;
        }
    }
    return true;
}

rocksdb::Slice block_copy(const Block &block, char *scratch)
{
    const size_t lead = std::min(lead_bytes(block), block.read_bytes);
    const size_t size = std::min(block.size, block.read_bytes - lead);
    std::copy_n(block.sectors.get() + lead, size, scratch);
    return {scratch, size};
}

/* A thread's own. Without one, every io_submit fails. */
class AioContext
{
  public:
    AioContext() noexcept
    {
        (void)syscall(SYS_io_setup, BATCH_BLOCKS_MAX, &context_);
    }

    ~AioContext()
    {
        (void)syscall(SYS_io_destroy, context_);
    }

    void Read(const Blocks &blocks) const
    {
        COLUMBA_ASSERT(blocks.size() <= BATCH_BLOCKS_MAX);
        std::array<std::shared_ptr<const int>, BATCH_BLOCKS_MAX> fds;
        std::array<iocb, BATCH_BLOCKS_MAX> requests;
        std::array<iocb *, BATCH_BLOCKS_MAX> submitted;
        size_t count = 0;
        for (size_t i = 0; i < blocks.size(); i++) {
            fds[i] = blocks[i]->fd.lock();
            if (fds[i] != nullptr) {
                requests[i] = RequestOf(*fds[i], *blocks[i]);
                requests[i].aio_data = i;
                submitted[count] = &requests[i];
                count++;
            }
        }
        Await(blocks, syscall(SYS_io_submit, context_, count, submitted.data()));
    }

  private:
    static iocb RequestOf(int fd, Block &block)
    {
        iocb request{};
        request.aio_lio_opcode = IOCB_CMD_PREAD;
        request.aio_fildes = static_cast<uint32_t>(fd);
        request.aio_offset = static_cast<int64_t>(block.offset - lead_bytes(block));
        request.aio_nbytes = sectors_allocate(block);
        request.aio_buf = reinterpret_cast<uintptr_t>(block.sectors.get());
        return request;
    }

    /* The disk writes into the buffers until it is done, so this cannot give up. */
    void Await(const Blocks &blocks, long pending) const
    {
        io_event events[BATCH_BLOCKS_MAX];
        while (pending > 0) {
            const long got = syscall(SYS_io_getevents, context_, pending, pending, events, nullptr);
            COLUMBA_ASSERT(got >= 0 || errno == EINTR);
            for (long i = 0; i < got; i++) {
                blocks[events[i].data]->read_bytes = static_cast<size_t>(MAX(events[i].res, 0));
                pending--;
            }
        }
    }

    aio_context_t context_ = 0;
};

/* A ring, in which a new block replaces the oldest. */
class ExpectedBlocks
{
  public:
    void Add(std::shared_ptr<Block> block)
    {
        const std::lock_guard<std::mutex> lock(mutex_);
        offsets_[end_ % EXPECTED_BLOCKS_MAX] = block->offset;
        blocks_[end_ % EXPECTED_BLOCKS_MAX].swap(block);
        end_++;
    }

    /* Waits until its batch is over. nullptr: it was not expected. */
    std::shared_ptr<Block> Take(const std::shared_ptr<const int> &fd, uint64_t offset, size_t size)
    {
        std::unique_lock<std::mutex> lock(mutex_);
        std::shared_ptr<Block> block = Remove(fd, offset, size);
        if (block != nullptr && block->state == Block::QUEUED) {
            ReadQueued({block}, lock);
        }
        batch_ended_.wait(lock, [&] { return block == nullptr || block->state == Block::READ; });
        return block;
    }

  private:
    uint64_t Begin() const
    {
        return end_ - std::min<uint64_t>(end_, EXPECTED_BLOCKS_MAX);
    }

    std::shared_ptr<Block> Remove(const std::shared_ptr<const int> &fd, uint64_t offset,
                                  size_t size)
    {
        for (uint64_t i = end_; i > Begin(); i--) {
            const size_t slot = (i - 1) % EXPECTED_BLOCKS_MAX;
            std::shared_ptr<Block> &block = blocks_[slot];
            if (offsets_[slot] == offset && block != nullptr && block->size == size &&
                block->fd.lock() == fd) {
                return std::move(block);
            }
        }
        return nullptr;
    }

    void ReadQueued(Blocks batch, std::unique_lock<std::mutex> &lock)
    {
        queued_ = std::max(queued_, Begin());
        for (; queued_ < end_ && batch.size() < BATCH_BLOCKS_MAX; queued_++) {
            if (const auto &block = blocks_[queued_ % EXPECTED_BLOCKS_MAX]) {
                COLUMBA_ASSERT(block->state == Block::QUEUED);
                block->state = Block::READING;
                batch.push_back(block);
            }
        }
        lock.unlock();
        static thread_local const AioContext context;
        context.Read(batch);
        lock.lock();
        for (const auto &block : batch) {
            block->state = Block::READ;
        }
        batch_ended_.notify_all();
    }

    std::mutex mutex_;
    std::condition_variable batch_ended_;
    std::array<std::shared_ptr<Block>, EXPECTED_BLOCKS_MAX> blocks_;
    std::array<uint64_t, EXPECTED_BLOCKS_MAX> offsets_{}; /* so that a search follows no pointers */
    uint64_t queued_ = 0;                                 /* the first that no batch has taken */
    uint64_t end_ = 0;
};

/* Never destroyed, because RocksDB's threads may still read while the process exits. */
ExpectedBlocks &expected()
{
    static auto *const blocks = new ExpectedBlocks();
    return *blocks;
}

void fd_close(const int *fd)
{
    close(*fd);
    delete fd;
}

} // namespace

std::unique_ptr<DirectTable> DirectTable::Open(const std::string &path)
{
    const int fd = open(path.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC);
    if (fd < 0) {
        return nullptr;
    }
    auto table = std::make_unique<DirectTable>();
    table->path_ = path;
    table->fd_.reset(new int(fd), fd_close);
    return table;
}

void DirectTable::Expect(uint64_t offset, size_t size) const
{
    if (size <= EXPECTED_BLOCK_MAX_BYTES) {
        expected().Add(std::make_shared<Block>(Block{fd_, offset, size, nullptr}));
    }
}

rocksdb::IOStatus DirectTable::Read(uint64_t offset, size_t size,
                                    const rocksdb::IOOptions & /*options*/, rocksdb::Slice *result,
                                    char *scratch, rocksdb::IODebugContext * /*debug*/) const
{
    const std::shared_ptr<Block> batched =
        size <= EXPECTED_BLOCK_MAX_BYTES ? expected().Take(fd_, offset, size) : nullptr;
    if (batched != nullptr && is_complete(*batched)) {
        *result = block_copy(*batched, scratch);
        return rocksdb::IOStatus::OK();
    }
    Block block{fd_, offset, size, nullptr};
    if (block_read(*fd_, block)) {
        *result = block_copy(block, scratch);
        return rocksdb::IOStatus::OK();
    }
    const int cause = errno;
    *result = rocksdb::Slice();
    /* In RocksDB's words, by which rocksdb_status.c knows a bad sector. */
    return rocksdb::IOStatus::IOError("While pread offset " + std::to_string(offset) + " len " +
                                          std::to_string(size) + ": " + path_,
                                      strerror(cause));
}
