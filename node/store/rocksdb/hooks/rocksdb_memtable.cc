#include <pthread.h>
#include <rocksdb/memtablerep.h>
#include <sodium.h>
#include <sys/mman.h>

#include <atomic>
#include <exception>
#include <memory>
#include <mutex>
#include <vector>

#include "node/store/rocksdb/hooks/rocksdb_named.h"

extern "C" {
#include "node/store/memtable/memtable.h"
#include "node/store/rocksdb/hooks/rocksdb_memtable.h"
}

namespace
{

using namespace rocksdb;

memtable_key key_of(const char *record)
{
    return memtable_key_of(reinterpret_cast<const uint8_t *>(record));
}

/* RocksDB gives either. */
memtable_key key_of(const Slice &versioned, const char *record)
{
    return record != nullptr ? key_of(record)
                             : memtable_key_parse(slice_of(versioned.data(), versioned.size()));
}

/* No public header has the class. It begins with the address of a record (db/lookup_key.h). */
const char *record_of(const LookupKey &key)
{
    return reinterpret_cast<const char *const &>(key);
}

/* Which keys matter after a seek. */
enum class Scope { ALL, PREFIX };

class Cursor : public MemTableRep::Iterator
{
  public:
    explicit Cursor(const memtable *table, Scope scope = Scope::ALL) : table_(table), scope_(scope)
    {
    }
    bool Valid() const final
    {
        return at_.record != nullptr;
    }
    const char *key() const final
    {
        return reinterpret_cast<const char *>(at_.record);
    }
    void Next() final
    {
        const auto *before = at_.prefix;
        at_ = before == sought_ ? memtable_next_in_prefix(at_) : memtable_next(at_);
        if (!Valid() || at_.prefix == before) {
            return;
        }
        ahead_ = ahead_ > 1 ? ahead_ - 1 : memtable_read_ahead(table_, at_);
    }
    void Prev() final
    {
        at_ = memtable_last_before(table_, key_of(key()));
    }
    void SeekToFirst() final
    {
        at_ = memtable_first(table_);
        sought_ = nullptr;
    }
    void SeekToLast() final
    {
        at_ = memtable_last(table_);
        sought_ = nullptr;
    }
    void Seek(const Slice &versioned, const char *record) final
    {
        const memtable_key sought = key_of(versioned, record);
        const bool has_prefix =
            scope_ == Scope::PREFIX && sought.bytes.size >= MEMTABLE_PREFIX_BYTES;
        if (has_prefix && !memtable_may_have_prefix(table_, sought)) {
            at_ = {};
            return;
        }
        at_ = memtable_at_or_after(table_, sought);
        sought_ = has_prefix ? at_.prefix : nullptr;
    }
    void SeekForPrev(const Slice &versioned, const char *record) final
    {
        sought_ = nullptr;
        if (!Finds(key_of(versioned, record))) {
            at_ = memtable_last_before(table_, key_of(versioned, record));
        }
    }
    bool Finds(memtable_key sought)
    {
        at_ = memtable_at_or_after(table_, sought);
        return Valid() && memtable_key_compare(key_of(key()), sought) == 0;
    }

  private:
    const memtable *table_;
    Scope scope_;
    memtable_cursor at_ = {};
    const prefix *sought_ = nullptr; /* nothing behind it matters */
    size_t ahead_ = 8; /* prefixes until it reads ahead, which a short scan never does */
};

/*
 * What RocksDB wants in an arena it destroys and does not release, and no public header tells how
 * to allocate there. So this one leaves its room to the thread, which releases it when the next one
 * ends, or itself.
 */
class ArenaCursor final : public Cursor
{
  public:
    using Cursor::Cursor;
    ~ArenaCursor() override
    {
        /* Not thread_local: that would be gone before the last cursor of a thread that ends. */
        static const pthread_key_t left = KeyCreate();
        ::operator delete(pthread_getspecific(left));
        pthread_setspecific(left, this);
    }

  private:
    static pthread_key_t KeyCreate()
    {
        pthread_key_t key;
        if (pthread_key_create(&key, ::operator delete) != 0) {
            std::terminate(); /* as RocksDB does without its own key */
        }
        return key;
    }
};

constexpr size_t BLOCK_BYTES = size_t{16} << 20;

/* Memory in huge pages. A flushed table leaves its blocks to the next one, because the kernel's
 * clearing of fresh pages would take a tenth of a busy node's CPU. */
class Blocks
{
  public:
    ~Blocks()
    {
        Recycle({});
    }
    /* nullptr: no memory. */
    void *Take()
    {
        const std::lock_guard<std::mutex> lock(mutex_);
        if (!spare_.empty()) {
            void *block = spare_.back();
            spare_.pop_back();
            return block;
        }
        void *block =
            mmap(nullptr, BLOCK_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        if (block == MAP_FAILED) {
            return nullptr;
        }
        (void)madvise(block, BLOCK_BYTES, MADV_HUGEPAGE); /* a kernel may have none */
        return block;
    }
    /* Only the last table's blocks are kept. */
    void Recycle(std::vector<void *> blocks)
    {
        {
            const std::lock_guard<std::mutex> lock(mutex_);
            spare_.swap(blocks);
        }
        for (void *block : blocks) {
            munmap(block, BLOCK_BYTES);
        }
    }

  private:
    std::mutex mutex_;
    std::vector<void *> spare_;
};

class Table final : public MemTableRep
{
  public:
    Table(Allocator *allocator, std::shared_ptr<Blocks> source, memtable_lookahead *lookahead,
          size_t filter_words)
        : MemTableRep(allocator), source_(std::move(source)), filter_(filter_words)
    {
        const memtable_options options = {Take,      this,           randombytes_random(),
                                          lookahead, filter_.data(), filter_.size()};
        table_ = memtable_create(&options);
    }
    ~Table() override
    {
        source_->Recycle(std::move(blocks_));
    }
    KeyHandle Allocate(size_t size, char **out_record) override
    {
        return *out_record = reinterpret_cast<char *>(memtable_reserve(table_, size));
    }
    bool InsertKey(KeyHandle record) override
    {
        return memtable_insert(table_, static_cast<uint8_t *>(record));
    }
    void Insert(KeyHandle record) override
    {
        InsertKey(record);
    }
    bool Contains(const char *record) const override
    {
        return Cursor(table_).Finds(key_of(record));
    }
    void Get(const LookupKey &key, void *context, bool (*visit)(void *, const char *)) override
    {
        Cursor cursor(table_, Scope::PREFIX);
        cursor.Seek({}, record_of(key));
        while (cursor.Valid() && visit(context, cursor.key())) {
            cursor.Next();
        }
    }
    Iterator *GetIterator(Arena *arena) override
    {
        return arena != nullptr ? new ArenaCursor(table_) : new Cursor(table_);
    }
    Iterator *GetDynamicPrefixIterator(Arena *arena) override
    {
        return arena != nullptr ? new ArenaCursor(table_, Scope::PREFIX)
                                : new Cursor(table_, Scope::PREFIX);
    }
    /* Beyond what RocksDB's allocator counts. */
    size_t ApproximateMemoryUsage() override
    {
        return block_used_bytes_.load(std::memory_order_relaxed);
    }

  private:
    /* Searches and flushes jump all over a table, so a large one lies in huge pages. The first
     * records do not, which keeps an idle node small. */
    static constexpr size_t SMALL_TABLE_BYTES = size_t{8} << 20;

    static void *Take(void *context, size_t size)
    {
        Table *table = static_cast<Table *>(context);
        if (size > table->left_bytes_ && table->arena_bytes_ >= SMALL_TABLE_BYTES &&
            size <= BLOCK_BYTES) {
            table->BlockAdd();
        }
        char *room = table->next_;
        if (size > table->left_bytes_) {
            table->arena_bytes_ += size;
            return table->MemTableRep::Allocate(size, &room);
        }
        table->next_ += size;
        table->left_bytes_ -= size;
        table->block_used_bytes_.store(table->ApproximateMemoryUsage() + size,
                                       std::memory_order_relaxed);
        return room;
    }

    /* If this fails, RocksDB's allocator reports the lack of memory. */
    void BlockAdd()
    {
        void *block = source_->Take();
        if (block != nullptr) {
            blocks_.push_back(block);
            next_ = static_cast<char *>(block);
            left_bytes_ = BLOCK_BYTES;
        }
    }

    std::shared_ptr<Blocks> source_;
    std::vector<uint32_t> filter_; /* not counted, because it needs no room on the disk */
    std::vector<void *> blocks_;
    char *next_ = nullptr;
    size_t left_bytes_ = 0;
    size_t arena_bytes_ = 0;
    std::atomic<size_t> block_used_bytes_{0};
    memtable *table_;
};

class Factory final : public MemTableRepFactory
{
  public:
    Factory(memtable_lookahead *lookahead, size_t memtable_bytes)
        : lookahead_(lookahead), filter_words_(memtable_bytes / BYTES_PER_FILTER_WORD)
    {
    }
    const char *Name() const override
    {
        return "columba.memtable";
    }
    using MemTableRepFactory::CreateMemTableRep;
    MemTableRep *CreateMemTableRep(const MemTableRep::KeyComparator &, Allocator *allocator,
                                   const SliceTransform *, Logger *) override
    {
        return new Table(allocator, blocks_, lookahead_, filter_words_);
    }

  private:
    /* A prefix with one small row takes a quarter of this. */
    static constexpr size_t BYTES_PER_FILTER_WORD = 768;

    memtable_lookahead *lookahead_;
    size_t filter_words_;
    std::shared_ptr<Blocks> blocks_ = std::make_shared<Blocks>();
};

} // namespace

void rocksdb_memtable_use(rocksdb_options_t *options, memtable_lookahead *lookahead)
{
    rocksdb_named_hook_set<MemTableRepFactory>(
        options, "memtable_factory",
        new Factory(lookahead, rocksdb_options_get_write_buffer_size(options)));
}
