find_package(Threads REQUIRED)

columba_library(columba_store
    FOLDERS row scan
    SOURCES engine/batch_memory.c engine/damage.c engine/engine_memory.c engine/id_bound.c
            engine/change_log.c engine/write_pressure.c
            engine/sorted_map.c files/data_identity.c files/file_header.c memtable/memtable.c
            memtable/prefix_tree.c
    LIBS columba_base)
columba_library(columba_store_locked
    SOURCES engine/engine_locked.c
    LIBS columba_store Threads::Threads)
columba_library(columba_store_files
    SOURCES files/data_format.c files/disk_space.c files/file_cipher.c files/log_frames.c
            files/store_files.c
    LIBS columba_store)
if(COLUMBA_ROCKSDB)
    include(rocksdb/rocksdb.cmake)
    columba_library(columba_store_rocksdb
        FOLDERS rocksdb rocksdb/compaction
        SOURCES rocksdb/compaction/rocksdb_upkeep.cc
            rocksdb/hooks/rocksdb_blocks.cc rocksdb/hooks/rocksdb_files.cc
            rocksdb/hooks/rocksdb_merge.c rocksdb/hooks/rocksdb_prefetch.cc
            rocksdb/hooks/rocksdb_memtable.cc rocksdb/hooks/rocksdb_write_back.cc
            rocksdb/hooks/rocksdb_external.cc rocksdb/hooks/rocksdb_named.c
            rocksdb/hooks/rocksdb_waits.c
        LIBS columba_store_files columba_rocksdb)
    # These checks need a library which clang does not give to programs that are linked as C.
    if(CMAKE_CXX_COMPILER_ID MATCHES Clang)
        set_property(SOURCE rocksdb/hooks/rocksdb_files.cc rocksdb/hooks/rocksdb_memtable.cc
            rocksdb/hooks/rocksdb_blocks.cc rocksdb/hooks/rocksdb_prefetch.cc
            rocksdb/hooks/rocksdb_write_back.cc
            rocksdb/compaction/rocksdb_upkeep.cc rocksdb/hooks/rocksdb_external.cc
            PROPERTY COMPILE_OPTIONS -fno-sanitize=vptr,function)
    endif()
    target_compile_definitions(columba_store_rocksdb INTERFACE COLUMBA_HAS_ROCKSDB)
    set(engine_libs columba_store_locked columba_store_rocksdb)
else()
    set(engine_libs columba_store_locked)
endif()

columba_unit_test(key LIBS columba_store)
columba_unit_test(row LIBS columba_store)
columba_unit_test(row_merge LIBS columba_store)
columba_unit_test(row_growth LIBS columba_store)
columba_unit_test(activity LIBS columba_store)
columba_unit_test(union LIBS columba_store)
columba_unit_test(memtable LIBS columba_store Threads::Threads LABELS threads)
columba_unit_test(fingerprint_scan LIBS columba_store_locked)
columba_unit_test(scan LIBS columba_store_locked
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/node/store/scan/test_scan_edges.c)
columba_unit_test(file_cipher LIBS columba_store_files)
columba_unit_test(engine_memory LIBS columba_store_locked
    -Wl,--wrap=pthread_rwlock_init,--wrap=pthread_rwlock_rdlock,--wrap=pthread_rwlock_wrlock
    -Wl,--wrap=pthread_rwlock_unlock)
columba_unit_test(engine LIBS ${engine_libs} LABELS threads)
if(COLUMBA_ROCKSDB)
    columba_unit_test(engine_rocksdb LIBS columba_store_rocksdb)
    columba_unit_test(rocksdb_memtable LIBS columba_store_rocksdb)
    columba_unit_test(rocksdb_waits LIBS columba_store_rocksdb)
    columba_unit_test(write_rate LIBS columba_store_rocksdb -Wl,--wrap=nanosleep)
    columba_unit_test(durable_mark LIBS columba_store_rocksdb)
    columba_unit_test(engine_encrypted LIBS columba_store_rocksdb)
    columba_unit_test(engine_log LIBS columba_store_rocksdb)
    columba_unit_test(engine_damage LIBS columba_store_rocksdb)
    columba_unit_test(engine_files LIBS columba_store_rocksdb)
    if(COLUMBA_TESTS)
        target_link_options(test_rocksdb_waits PRIVATE -Wl,--wrap=pthread_cond_clockwait)
        target_link_options(test_engine_files PRIVATE
            -Wl,--wrap=open,--wrap=fsync,--wrap=fdatasync,--wrap=pread,--wrap=aligned_alloc)
    endif()
    columba_unit_test(engine_prefetch LIBS columba_store_rocksdb LABELS threads)
    columba_unit_test(engine_ingest LIBS columba_store_rocksdb LABELS threads)
    columba_unit_test(engine_grown LIBS columba_store_rocksdb)
    columba_unit_test(engine_tables LIBS columba_store_rocksdb)
    columba_unit_test(engine_space LIBS columba_store_rocksdb)
    columba_unit_test(engine_expiry LIBS columba_store_rocksdb LABELS threads)
    columba_unit_test(level0_merge LIBS columba_store_rocksdb)
    columba_unit_test(compaction_pace LIBS columba_store_rocksdb)
    columba_unit_test(engine_kept LIBS columba_store_rocksdb)
    columba_unit_test(engine_room LIBS columba_store_rocksdb
        -Wl,--wrap=rocksdb_upkeep_use,--wrap=rocksdb_upkeep_allow,--wrap=rocksdb_upkeep_compact)
    columba_unit_test(engine_unreadable LIBS columba_store_rocksdb ${COLUMBA_FAULTY_CALLS}
        SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/support/call_faults.c
            ${CMAKE_SOURCE_DIR}/tests/unit/node/store/rocksdb/test_engine_edges.c
            ${CMAKE_SOURCE_DIR}/tests/unit/node/store/rocksdb/test_engine_faults.c)
endif()

columba_fuzz_target(chunk LIBS columba_store)
columba_fuzz_target(file_header LIBS columba_store)
columba_fuzz_target(row LIBS columba_store)
columba_tests_on_disk(engine_files engine_ingest engine_log engine_prefetch engine_rocksdb
    engine_space)
