#include "node/store/rocksdb/hooks/rocksdb_write_back.h"

namespace
{

using namespace rocksdb;

class File final : public FSWritableFileOwnerWrapper
{
  public:
    using FSWritableFileOwnerWrapper::FSWritableFileOwnerWrapper;

    /* Unwritten pages would hold up the next sync of the log. A size of 0 means up to the end. */
    IOStatus InvalidateCache(size_t offset, size_t size) override
    {
        return target()->RangeSync(offset, size, IOOptions(), nullptr);
    }
};

class Files final : public FileSystemWrapper
{
  public:
    using FileSystemWrapper::FileSystemWrapper;

    const char *Name() const override
    {
        return "ColumbaWriteBack";
    }

    IOStatus NewWritableFile(const std::string &path, const FileOptions &options,
                             std::unique_ptr<FSWritableFile> *file, IODebugContext *debug) override
    {
        const std::string suffix = "/" INGESTED_TABLE_NAME;
        const bool is_ingested =
            path.size() >= suffix.size() && path.substr(path.size() - suffix.size()) == suffix;
        IOStatus status = target()->NewWritableFile(path, options, file, debug);
        if (status.ok() && is_ingested) {
            *file = std::make_unique<File>(std::move(*file));
        }
        return status;
    }
};

} // namespace

std::shared_ptr<FileSystem> rocksdb_write_back_files(const std::shared_ptr<FileSystem> &files)
{
    return std::make_shared<Files>(files);
}
