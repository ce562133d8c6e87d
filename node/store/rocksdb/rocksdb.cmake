# columba_rocksdb: the shared library; for a program with the property HAS_OWN_ROCKSDB the archive
# (docs/internals/design/protocol-and-load.md). Tests keep the shared one: it links at once, and the calls that they
# stand in front of stay Columba's own.
find_library(ROCKSDB_LIBRARY rocksdb REQUIRED)
add_library(columba_rocksdb INTERFACE)
if(COLUMBA_ROCKSDB_STATIC AND NOT COLUMBA_SANITIZE)
    find_library(ROCKSDB_ARCHIVE librocksdb.a)
    if(NOT ROCKSDB_ARCHIVE)
        message(FATAL_ERROR "there is no librocksdb.a: install it, or say -DCOLUMBA_ROCKSDB_STATIC=OFF")
    endif()
    pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET libisal)
    columba_library(columba_store_rocksdb_archive SOURCES rocksdb/rocksdb_crc.c
        LIBS ${ROCKSDB_ARCHIVE} snappy z bz2 lz4 zstd PkgConfig::ISAL)
    set(crc _ZN7rocksdb6crc32c6ExtendEjPKcm)
    target_compile_definitions(columba_store_rocksdb_archive PUBLIC ROCKSDB_CRC_SYMBOL="${crc}")
    target_link_options(columba_store_rocksdb_archive INTERFACE -Wl,--wrap=${crc},--undefined=__wrap_${crc})
    columba_unit_test(rocksdb_crc LIBS columba_store_rocksdb_archive stdc++)
    target_link_libraries(columba_rocksdb INTERFACE
        $<IF:$<BOOL:$<TARGET_PROPERTY:HAS_OWN_ROCKSDB>>,columba_store_rocksdb_archive,${ROCKSDB_LIBRARY}>)
else()
    target_link_libraries(columba_rocksdb INTERFACE ${ROCKSDB_LIBRARY})
endif()
