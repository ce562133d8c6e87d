/*
 * Table files that bypass the kernel's page cache. If that cache rarely hits, filling and evicting
 * it costs more CPU than the read itself.
 *
 * RocksDB's own direct reads sleep once for each block. Here, the first thread that needs an
 * expected block reads all expected ones with one call of Linux AIO; the sandbox forbids io_uring.
 * A batch is only a shortcut: whatever it fails to deliver is read singly, which reports the error.
 */
#ifndef COLUMBA_NODE_STORE_DIRECT_TABLE_H
#define COLUMBA_NODE_STORE_DIRECT_TABLE_H

#include <rocksdb/file_system.h>

/* It aligns reads itself and has no Prefetch, so RocksDB reads ahead into its own buffers.
 * A bad sector can therefore fail a long scan that would have ended shortly before it. */
class DirectTable final : public rocksdb::FSRandomAccessFile
{
  public:
    /* nullptr: the file cannot be opened in this way. */
    static std::unique_ptr<DirectTable> Open(const std::string &path);

    /* Some thread will soon read exactly this. Never waits for the disk. */
    void Expect(uint64_t offset, size_t size) const;

    rocksdb::IOStatus Read(uint64_t offset, size_t size, const rocksdb::IOOptions &options,
                           rocksdb::Slice *result, char *scratch,
                           rocksdb::IODebugContext *debug) const override;

  private:
    std::string path_;
    std::shared_ptr<const int> fd_; /* a batch keeps it open */
};

#endif
