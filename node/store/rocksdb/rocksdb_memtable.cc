#include <pthread.h>
#include <rocksdb/memtablerep.h>
#include <sodium.h>

#include <exception>
#include <memory>
#include <vector>

#include "node/store/rocksdb/rocksdb_handles.h"

extern "C" {
#include "node/store/rocksdb/memtable.h"
#include "node/store/rocksdb/rocksdb_memtable.h"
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

class Cursor : public MemTableRep::Iterator
{
  public:
    explicit Cursor(const memtable *table) : table_(table)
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
        at_ = memtable_next(at_);
    }
    void Prev() final
    {
        at_ = memtable_last_before(table_, key_of(key()));
    }
    void SeekToFirst() final
    {
        at_ = memtable_first(table_);
    }
    void SeekToLast() final
    {
        at_ = memtable_last(table_);
    }
    void Seek(const Slice &versioned, const char *record) final
    {
        at_ = memtable_at_or_after(table_, key_of(versioned, record));
    }
    void SeekForPrev(const Slice &versioned, const char *record) final
    {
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
    memtable_cursor at_ = {};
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

class Table final : public MemTableRep
{
  public:
    Table(Allocator *allocator, uint32_t shortcuts)
        : MemTableRep(allocator), room_(memtable_bytes(shortcuts))
    {
        const memtable_options options = {Take, this, shortcuts, randombytes_random()};
        table_ = memtable_init(room_.data(), &options);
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
        Cursor cursor(table_);
        cursor.Seek({}, record_of(key));
        while (cursor.Valid() && visit(context, cursor.key())) {
            cursor.Next();
        }
    }
    Iterator *GetIterator(Arena *arena) override
    {
        return arena != nullptr ? new ArenaCursor(table_) : new Cursor(table_);
    }
    /* All that grows is the allocator's, and counted there. */
    size_t ApproximateMemoryUsage() override
    {
        return 0;
    }

  private:
    static void *Take(void *table, size_t size)
    {
        char *room;
        return static_cast<Table *>(table)->MemTableRep::Allocate(size, &room);
    }

    std::vector<char> room_;
    memtable *table_;
};

class Factory final : public MemTableRepFactory
{
  public:
    explicit Factory(uint32_t shortcuts) : shortcuts_(shortcuts)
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
        return new Table(allocator, shortcuts_);
    }

  private:
    uint32_t shortcuts_;
};

} // namespace

void rocksdb_memtable_use(rocksdb_options_t *options, uint32_t shortcuts)
{
    options->rep.memtable_factory = std::make_shared<Factory>(shortcuts);
}
