#include "node/store/rocksdb/hooks/rocksdb_named.h"

void rocksdb_named_set(rocksdb_options_t *options, const char *setting)
{
    char *errptr = NULL;
    rocksdb_options_t *before = rocksdb_options_create_copy(options);
    rocksdb_get_options_from_string(before, setting, options, &errptr);
    rocksdb_options_destroy(before);
    COLUMBA_ASSERT(errptr == NULL);
}
