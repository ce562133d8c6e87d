#include <rocksdb/file_checksum.h>
#include <rocksdb/file_system.h>
#include <rocksdb/version.h>
#include <xxhash.h>

#include <cstdlib>
#include <cstring>
#include <memory>
#include <string>

#include "node/store/rocksdb/hooks/rocksdb_external.h"
#include "node/store/rocksdb/hooks/rocksdb_handles.h"
#include "node/store/rocksdb/hooks/rocksdb_named.h"
#include "node/store/rocksdb/hooks/rocksdb_prefetch.h"
#include "node/store/rocksdb/hooks/rocksdb_write_back.h"

extern "C" {
#include "base/bytes.h"
#include "node/store/files/file_cipher.h"
#include "node/store/files/log_frames.h"
#include "node/store/rocksdb/hooks/rocksdb_files.h"
#include "node/store/files/store_files.h"
}

namespace
{

using namespace rocksdb;
using std::string;
using std::unique_ptr;

struct slice slice_from(const Slice &bytes)
{
    return slice_of(bytes.data(), bytes.size());
}

uint8_t *bytes_from(char *text)
{
    return reinterpret_cast<uint8_t *>(text);
}

/* Logs and manifests; tables where a snapshot cannot link them. Never direct. */
class SequentialReader : public FSSequentialFile
{
  public:
    SequentialReader(unique_ptr<FSSequentialFile> file, const file_cipher &cipher, bool is_table)
        : file_(std::move(file)), cipher_(cipher), is_table_(is_table)
    {
    }

    IOStatus Read(size_t size, const IOOptions &options, Slice *result, char *scratch,
                  IODebugContext *debug) override
    {
        /* One that was empty may have been written to since. */
        size = cipher_.header.kind == FILE_EMPTY ? 0 : size;
        IOStatus status = file_->Read(size, options, result, scratch, debug);
        if (status.ok()) {
            Decrypt(slice_from(*result), bytes_from(scratch));
            *result = Slice(scratch, result->size());
            offset_ += result->size();
        }
        return status;
    }

    IOStatus Skip(uint64_t size) override
    {
        offset_ += size;
        return file_->Skip(size);
    }

  private:
    void Decrypt(struct slice stored, uint8_t *out_bytes) const
    {
        if (is_table_) {
            file_cipher_decrypt(&cipher_, offset_, stored, out_bytes);
            return;
        }
        file_cipher_decrypt_log(&cipher_, offset_, stored, out_bytes);
        if (offset_ % LOG_BLOCK_BYTES == 0) {
            log_block_disarm(out_bytes, stored.size);
        }
    }

    unique_ptr<FSSequentialFile> file_;
    const file_cipher cipher_;
    const bool is_table_;
    uint64_t offset_ = 0;
};

/* Tables. No wrapper of RocksDB's: so its other ways to read all come by Read. */
class RandomReader : public FSRandomAccessFile
{
  public:
    RandomReader(unique_ptr<FSRandomAccessFile> file, const file_cipher &cipher)
        : file_(std::move(file)), cipher_(cipher)
    {
    }

    IOStatus Read(uint64_t offset, size_t size, const IOOptions &options, Slice *result,
                  char *scratch, IODebugContext *debug) const override
    {
        IOStatus status =
            file_->Read(FILE_HEADER_BYTES + offset, size, options, result, scratch, debug);
        if (status.ok()) {
            file_cipher_decrypt(&cipher_, offset, slice_from(*result), bytes_from(scratch));
            *result = Slice(scratch, result->size());
        }
        return status;
    }

    IOStatus Prefetch(uint64_t offset, size_t size, const IOOptions &options,
                      IODebugContext *debug) override
    {
        return file_->Prefetch(FILE_HEADER_BYTES + offset, size, options, debug);
    }

    void Hint(AccessPattern pattern) override
    {
        file_->Hint(pattern);
    }

    bool use_direct_io() const override
    {
        return file_->use_direct_io();
    }

    size_t GetRequiredBufferAlignment() const override
    {
        return file_->GetRequiredBufferAlignment();
    }

  private:
    unique_ptr<FSRandomAccessFile> file_;
    const file_cipher cipher_;
};

class Writer : public FSWritableFileOwnerWrapper
{
  public:
    Writer(unique_ptr<FSWritableFile> file, const file_cipher &cipher)
        : FSWritableFileOwnerWrapper(std::move(file)), cipher_(cipher),
          begin_(file_cipher_offset(&cipher))
    {
    }

    IOStatus Append(const Slice &plain, const IOOptions &options, IODebugContext *debug) override
    {
        IOStatus status = Encrypt(GetFileSize(options, debug), plain);
        return status.ok() ? target()->Append(encrypted_, options, debug) : status;
    }

    IOStatus PositionedAppend(const Slice &plain, uint64_t offset, const IOOptions &options,
                              IODebugContext *debug) override
    {
        IOStatus status = Encrypt(offset, plain);
        return status.ok() ? target()->PositionedAppend(encrypted_, begin_ + offset, options, debug)
                           : status;
    }

    /* These two come with a checksum of the plain bytes, which is of no use below. */
    IOStatus Append(const Slice &plain, const IOOptions &options, const DataVerificationInfo &,
                    IODebugContext *debug) override
    {
        return Append(plain, options, debug);
    }

    IOStatus PositionedAppend(const Slice &plain, uint64_t offset, const IOOptions &options,
                              const DataVerificationInfo &, IODebugContext *debug) override
    {
        return PositionedAppend(plain, offset, options, debug);
    }

    IOStatus Truncate(uint64_t size, const IOOptions &options, IODebugContext *debug) override
    {
        return target()->Truncate(begin_ + size, options, debug);
    }

    uint64_t GetFileSize(const IOOptions &options, IODebugContext *debug) override
    {
        return file_content_bytes(&cipher_.header, target()->GetFileSize(options, debug));
    }

    IOStatus RangeSync(uint64_t offset, uint64_t size, const IOOptions &options,
                       IODebugContext *debug) override
    {
        return target()->RangeSync(begin_ + offset, size, options, debug);
    }

    void PrepareWrite(size_t offset, size_t size, const IOOptions &options,
                      IODebugContext *debug) override
    {
        target()->PrepareWrite(begin_ + offset, size, options, debug);
    }

    /* The rate of flushes and compactions is limited by what these say. */
    void SetIOPriority(Env::IOPriority priority) override
    {
        target()->SetIOPriority(priority);
    }

    Env::IOPriority GetIOPriority() override
    {
        return target()->GetIOPriority();
    }

  private:
    /* Into encrypted_, which is aligned for direct I/O. */
    IOStatus Encrypt(uint64_t offset, const Slice &plain)
    {
        if (plain.size() >= room_bytes_) {
            room_bytes_ = (plain.size() / FILE_HEADER_BYTES + 1) * FILE_HEADER_BYTES;
            room_.reset(static_cast<char *>(aligned_alloc(FILE_HEADER_BYTES, room_bytes_)));
        }
        if (room_ == nullptr) {
            return IOStatus::IOError("out of memory while encrypting");
        }
        if (!file_cipher_encrypt(&cipher_, offset, slice_from(plain), bytes_from(room_.get()))) {
            return IOStatus::IOError("an offset in an encrypted file cannot be written twice");
        }
        encrypted_ = Slice(room_.get(), plain.size());
        return IOStatus::OK();
    }

    file_cipher cipher_;
    const uint64_t begin_;
    unique_ptr<char, decltype(&free)> room_{nullptr, free};
    size_t room_bytes_ = 0;
    Slice encrypted_;
};

class Files : public FileSystemWrapper
{
  public:
    Files(const std::shared_ptr<FileSystem> &plain, const data_keys *keys)
        : FileSystemWrapper(plain), keys_(keys)
    {
    }

    const char *Name() const override
    {
        return "ColumbaFiles";
    }

    IOStatus NewSequentialFile(const string &path, const FileOptions &options,
                               unique_ptr<FSSequentialFile> *file, IODebugContext *debug) override
    {
        file_cipher cipher{};
        FileOptions buffered = options;
        buffered.use_direct_reads = false;
        IOStatus status = target()->NewSequentialFile(path, buffered, file, debug);
        status = status.ok() ? CipherOpen(path, &cipher) : status;
        if (status.ok() && store_file_holds_rows(path.c_str())) {
            status = (*file)->Skip(file_cipher_offset(&cipher));
            *file = std::make_unique<SequentialReader>(std::move(*file), cipher,
                                                       store_file_is_table(path.c_str()));
        }
        return status;
    }

    IOStatus NewRandomAccessFile(const string &path, const FileOptions &options,
                                 unique_ptr<FSRandomAccessFile> *file,
                                 IODebugContext *debug) override
    {
        file_cipher cipher{};
        IOStatus status = target()->NewRandomAccessFile(path, options, file, debug);
        status = status.ok() ? CipherOpen(path, &cipher) : status;
        if (status.ok() && cipher.header.kind != FILE_PLAIN) {
            *file = std::make_unique<RandomReader>(std::move(*file), cipher);
        }
        return status;
    }

    IOStatus NewWritableFile(const string &path, const FileOptions &options,
                             unique_ptr<FSWritableFile> *file, IODebugContext *debug) override
    {
        alignas(FILE_HEADER_BYTES) char header[FILE_HEADER_BYTES];
        file_cipher cipher;
        IOStatus status = target()->NewWritableFile(path, options, file, debug);
        if (!status.ok() || keys_ == nullptr || !store_file_holds_rows(path.c_str())) {
            return status;
        }
        file_cipher_begin(&cipher, keys_, bytes_from(header));
        status = (*file)->Append(Slice(header, sizeof header), options.io_options, debug);
        status = status.ok() ? (*file)->Sync(options.io_options, debug) : status;
        *file = std::make_unique<Writer>(std::move(*file), cipher);
        return status;
    }

    /* After a crash, to give back the room that a log had reserved. Nothing can be appended. */
    IOStatus ReopenWritableFile(const string &path, const FileOptions &options,
                                unique_ptr<FSWritableFile> *file, IODebugContext *debug) override
    {
        file_cipher cipher{};
        IOStatus status = CipherOpen(path, &cipher);
        status = status.ok() ? target()->ReopenWritableFile(path, options, file, debug) : status;
        if (status.ok() && store_file_holds_rows(path.c_str())) {
            *file = std::make_unique<Writer>(std::move(*file), cipher);
        }
        return status;
    }

    /* These two would write where something was written before. No option of ours asks for it. */
    IOStatus ReuseWritableFile(const string &path, const string &, const FileOptions &,
                               unique_ptr<FSWritableFile> *, IODebugContext *) override
    {
        return IOStatus::NotSupported("an encrypted log is not recycled", path);
    }

    IOStatus NewRandomRWFile(const string &path, const FileOptions &, unique_ptr<FSRandomRWFile> *,
                             IODebugContext *) override
    {
        return IOStatus::NotSupported("an encrypted file is not changed in place", path);
    }

    IOStatus GetFileSize(const string &path, const IOOptions &options, uint64_t *size,
                         IODebugContext *debug) override
    {
        file_header header{};
        IOStatus status = target()->GetFileSize(path, options, size, debug);
        if (!status.ok() || !store_file_holds_rows(path.c_str())) {
            return status;
        }
        if (!file_header_read(path.c_str(), &header)) {
            /* Damage is told to who opens it. */
            return errno == EIO ? status : IOStatus::IOError(path, strerror(errno));
        }
        *size = file_content_bytes(&header, *size);
        return status;
    }

    /* Not the wrapper's: this one asks GetFileSize. */
    IOStatus GetChildrenFileAttributes(const string &folder, const IOOptions &options,
                                       std::vector<FileAttributes> *files,
                                       IODebugContext *debug) override
    {
        return FileSystem::GetChildrenFileAttributes(folder, options, files, debug);
    }

  private:
    /* Only damage is Corruption: for that a store is written anew. */
    IOStatus CipherOpen(const string &path, file_cipher *cipher) const
    {
        char text[FILE_CIPHER_TEXT_BYTES];
        if (!store_file_holds_rows(path.c_str())) {
            return IOStatus::OK();
        }
        switch (file_cipher_open(cipher, keys_, path.c_str(), text)) {
        case COLUMBA_OK:
            return IOStatus::OK();
        case ERR_CORRUPT:
            return IOStatus::Corruption(text);
        default:
            return IOStatus::IOError(text);
        }
    }

    const data_keys *const keys_;
};

const char SUM_NAME[] = "ColumbaXXH3";

class Sum : public FileChecksumGenerator
{
  public:
    Sum()
    {
        XXH3_64bits_reset(state_.get());
    }

    void Update(const char *bytes, size_t size) override
    {
        XXH3_64bits_update(state_.get(), bytes, size);
    }

    void Finalize() override
    {
    }

    string GetChecksum() const override
    {
        string sum(sizeof(uint64_t), 0);
        bytes_put_u64_be(bytes_from(sum.data()), XXH3_64bits_digest(state_.get()));
        return sum;
    }

    const char *Name() const override
    {
        return SUM_NAME;
    }

  private:
    const unique_ptr<XXH3_state_t, decltype(&XXH3_freeState)> state_{XXH3_createState(),
                                                                     XXH3_freeState};
};

class Sums : public FileChecksumGenFactory
{
  public:
    unique_ptr<FileChecksumGenerator> CreateFileChecksumGenerator(
        const FileChecksumGenContext &) override
    {
        return std::make_unique<Sum>();
    }

    const char *Name() const override
    {
        return SUM_NAME;
    }
};

} // namespace

struct rocksdb_files {
    unique_ptr<Env> env;
};

rocksdb_files *rocksdb_files_create(const struct data_keys *keys, enum files_reading reading)
{
    /* From version 8 on, RocksDB would read a corrupt record of a kept log again forever. */
    const bool decodes = keys != nullptr || reading == FILES_EXPECT_ROT || ROCKSDB_MAJOR > 7;
    const auto plain = rocksdb_write_back_files(rocksdb_prefetch_files());
    return new rocksdb_files{
        NewCompositeEnv(decodes ? std::make_shared<Files>(plain, keys) : plain)};
}

rocksdb_files *rocksdb_files_create_external(const rocksdb_files *local, const char *directory,
                                             external_tables *tables)
{
    return new rocksdb_files{
        NewCompositeEnv(rocksdb_external_files(local->env->GetFileSystem(), directory, tables))};
}

void rocksdb_files_destroy(rocksdb_files *files)
{
    delete files;
}

void rocksdb_files_use(rocksdb_options_t *options, const rocksdb_files *files)
{
    rocksdb_named_hook_set<Env>(options, "env", files->env.get());
}

void rocksdb_files_sum_tables(rocksdb_options_t *options)
{
    rocksdb_named_hook_set<FileChecksumGenFactory>(options, "file_checksum_gen_factory", new Sums);
}

bool rocksdb_files_checkpoint_reads_logs(void)
{
    return ROCKSDB_MAJOR * 100 + ROCKSDB_MINOR < 905;
}

char *rocksdb_files_logs_try(rocksdb_t *database)
{
    VectorLogPtr logs;
    const Status status = database->rep->GetSortedWalFiles(logs);
    return status.ok() ? nullptr : strdup(status.ToString().c_str());
}

void rocksdb_files_each_sum(rocksdb_t *database,
                            bool (*visit)(void *context, const table_sum *table), void *context)
{
    std::vector<LiveFileMetaData> files;
    std::vector<table_sum> tables;
    uint64_t all_bytes = 0;
    database->rep->GetLiveFilesMetaData(&files);
    for (LiveFileMetaData &file : files) {
        if (file.file_checksum_func_name == SUM_NAME &&
            file.file_checksum.size() == sizeof(uint64_t)) {
            tables.push_back({file.relative_filename.c_str(),
                              bytes_get_u64_be(bytes_from(file.file_checksum.data())), 0});
            all_bytes += file.size;
        }
    }
    for (table_sum &table : tables) {
        table.all_bytes = all_bytes;
        if (!visit(context, &table)) {
            return;
        }
    }
}
