/*
 * A program that rocksdb.cmake runs: is rocksdb_handles.h true of this RocksDB? Each handle is set
 * through one of RocksDB's two interfaces and read through the other. If the program fails, or
 * crashes, the node is not built.
 */
#include <cstdio>
#include <cstdlib>
#include <memory>

#include "node/store/rocksdb/hooks/rocksdb_handles.h"

namespace
{

void expect(bool is_true, const char *handle)
{
    if (!is_true) {
        fprintf(stderr, "%s is not as rocksdb_handles.h declares it\n", handle);
        _Exit(1);
    }
}

/* Files in memory. It reports its own end. */
class Files : public rocksdb::EnvWrapper
{
  public:
    explicit Files(bool *out_is_destroyed)
        : EnvWrapper(std::unique_ptr<Env>(rocksdb::NewMemEnv(Default()))),
          is_destroyed_(out_is_destroyed)
    {
    }

    ~Files() override
    {
        *is_destroyed_ = true;
    }

  private:
    bool *is_destroyed_;
};

void compaction_check()
{
    rocksdb_compactoptions_t *options = rocksdb_compactoptions_create();
    rocksdb_compactoptions_set_target_level(options, 5);
    expect(options->rep.target_level == 5, "rocksdb_compactoptions_t");
    rocksdb_compactoptions_destroy(options);
}

void database_check(const rocksdb_options_t *options)
{
    char *error = nullptr;
    rocksdb_t *database = rocksdb_open(options, "/check", &error);
    expect(error == nullptr && database->rep->GetName() == "/check", "rocksdb_t");
    expect(options->rep.env->FileExists("/check/CURRENT").ok(), "rocksdb_env_t");
    rocksdb_column_family_handle_t *family =
        rocksdb_create_column_family(database, options, "family", &error);
    expect(error == nullptr && family->rep->GetName() == "family",
           "rocksdb_column_family_handle_t");
    rocksdb_column_family_handle_destroy(family);
    rocksdb_close(database);
}

} // namespace

int main()
{
    rocksdb_env_t *standard = rocksdb_create_default_env();
    expect(standard->rep == rocksdb::Env::Default() && standard->is_default, "rocksdb_env_t");
    rocksdb_env_destroy(standard);

    bool is_destroyed = false;
    rocksdb_env_t *env = rocksdb_env_wrap(std::make_unique<Files>(&is_destroyed));
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_options_set_env(options, env);
    rocksdb_options_set_write_buffer_size(options, 1234567);
    expect(options->rep.env == env->rep && options->rep.write_buffer_size == 1234567,
           "rocksdb_options_t");
    options->rep.create_if_missing = true;
    database_check(options);
    compaction_check();
    rocksdb_options_destroy(options);
    rocksdb_env_destroy(env);
    expect(is_destroyed, "rocksdb_env_t");
    return 0;
}
