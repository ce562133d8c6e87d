#include "node/store/rocksdb/hooks/rocksdb_external.h"

#include <algorithm>
#include <optional>

namespace
{

using namespace rocksdb;

IOStatus status_of(bool is_done)
{
    return is_done ? IOStatus::OK() : IOStatus::IOError();
}

class Table final : public FSRandomAccessFile
{
  public:
    Table(external_tables *tables, size_t index, uint64_t bytes)
        : tables_(tables), index_(index), bytes_(bytes)
    {
    }

    IOStatus Read(uint64_t offset, size_t size, const IOOptions & /*options*/, Slice *result,
                  char *scratch, IODebugContext * /*debug*/) const override
    {
        offset = std::min(offset, bytes_);
        size = std::min<uint64_t>(size, bytes_ - offset);
        const bool is_read =
            tables_->read(tables_, index_, offset, size, reinterpret_cast<uint8_t *>(scratch));
        *result = Slice(scratch, is_read ? size : 0);
        return status_of(is_read);
    }

    /* The owner reads ahead. If this were not supported, RocksDB would do so too. */
    IOStatus Prefetch(uint64_t /*offset*/, size_t /*size*/, const IOOptions & /*options*/,
                      IODebugContext * /*debug*/) override
    {
        return IOStatus::OK();
    }

  private:
    external_tables *tables_;
    size_t index_;
    uint64_t bytes_;
};

class Files final : public FileSystemWrapper
{
  public:
    Files(const std::shared_ptr<FileSystem> &local, const char *directory, external_tables *tables)
        : FileSystemWrapper(local), directory_(directory), tables_(tables)
    {
    }

    const char *Name() const override
    {
        return "ColumbaExternal";
    }

    IOStatus NewRandomAccessFile(const std::string &path, const FileOptions &options,
                                 std::unique_ptr<FSRandomAccessFile> *file,
                                 IODebugContext *debug) override
    {
        const auto index = Find(path);
        if (!index) {
            return target()->NewRandomAccessFile(path, options, file, debug);
        }
        uint64_t bytes = 0;
        const bool is_open = tables_->open(tables_, *index, &bytes);
        if (is_open) {
            *file = std::make_unique<Table>(tables_, *index, bytes);
        }
        return status_of(is_open);
    }

    IOStatus GetFileSize(const std::string &path, const IOOptions &options, uint64_t *size,
                         IODebugContext *debug) override
    {
        const auto index = Find(path);
        return index ? status_of(tables_->open(tables_, *index, size))
                     : target()->GetFileSize(path, options, size, debug);
    }

    IOStatus GetChildren(const std::string &folder, const IOOptions &options,
                         std::vector<std::string> *names, IODebugContext *debug) override
    {
        IOStatus status = target()->GetChildren(folder, options, names, debug);
        if (status.ok() && folder == directory_) {
            names->insert(names->end(), tables_->names, tables_->names + tables_->count);
        }
        return status;
    }

  private:
    std::optional<size_t> Find(const std::string &path) const
    {
        const std::string name = path.substr(path.rfind('/') + 1);
        const char **end = tables_->names + tables_->count;
        const char **found = std::lower_bound(tables_->names, end, name);
        if (found == end || name != *found) {
            return std::nullopt;
        }
        return static_cast<size_t>(found - tables_->names);
    }

    std::string directory_;
    external_tables *tables_;
};

} // namespace

std::shared_ptr<FileSystem> rocksdb_external_files(const std::shared_ptr<FileSystem> &local,
                                                   const char *directory, external_tables *tables)
{
    return std::make_shared<Files>(local, directory, tables);
}
