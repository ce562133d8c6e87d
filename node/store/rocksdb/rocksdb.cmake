# Finds RocksDB, and decides how much of its private parts the node uses.
find_library(ROCKSDB_LIBRARY rocksdb REQUIRED)
find_path(ROCKSDB_INCLUDE_DIR rocksdb/version.h REQUIRED)
set(header ${ROCKSDB_INCLUDE_DIR}/rocksdb/version.h)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${header})
file(STRINGS ${header} version REGEX "^#define ROCKSDB_(MAJOR|MINOR) ")
list(TRANSFORM version REPLACE ".* " "")
list(JOIN version . version)
if(version VERSION_LESS 7.8)
    message(FATAL_ERROR "${header} is of RocksDB ${version}: install 7.8 or later")
endif()
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

# The memtable and the checksum only save time, so any other release keeps its own. Add a release
# when `tests/package/platforms rocksdb` passes with it on this list.
set(tested_versions 7.8 9.10 11.8)
set(uses_internals OFF)
if(COLUMBA_ROCKSDB_INTERNALS AND version IN_LIST tested_versions)
    set(uses_internals ON)
    message(STATUS "RocksDB ${version}: with Columba's memtable")
else()
    # Encryption at rest, table checksums and the disk reserve have no hooks in RocksDB's C API. They
    # need what lies behind its handles, and there is no node without them.
    try_run(ROCKSDB_HANDLES_STATUS ROCKSDB_HANDLES_COMPILE
        SOURCES ${CMAKE_CURRENT_LIST_DIR}/hooks/rocksdb_handles_check.cc NO_CACHE
        CMAKE_FLAGS "-DINCLUDE_DIRECTORIES=${PROJECT_SOURCE_DIR};${ROCKSDB_INCLUDE_DIR}"
        LINK_LIBRARIES ${ROCKSDB_LIBRARY}
        COMPILE_OUTPUT_VARIABLE compiler_output RUN_OUTPUT_VARIABLE output)
    if(NOT ROCKSDB_HANDLES_COMPILE)
        set(output "${compiler_output}")
    endif()
    if(NOT ROCKSDB_HANDLES_COMPILE OR NOT ROCKSDB_HANDLES_STATUS EQUAL 0)
        list(JOIN tested_versions ", " tested_versions)
        message(FATAL_ERROR "The node cannot encrypt or checksum its files with RocksDB ${version}, "
            "whose C handles failed their test. Build with one of: ${tested_versions}.\n${output}")
    endif()
    message(STATUS "RocksDB ${version}: with its own memtable and checksum")
endif()

# columba_rocksdb: the shared library; for a program with the property HAS_OWN_ROCKSDB the archive
# (docs/internals/design/protocol-and-load.md). Tests keep the shared one: it links at once, and the
# calls that they stand in front of stay Columba's own.
add_library(columba_rocksdb INTERFACE)
target_include_directories(columba_rocksdb SYSTEM INTERFACE ${ROCKSDB_INCLUDE_DIR})
if(COLUMBA_ROCKSDB_STATIC AND uses_internals AND NOT COLUMBA_SANITIZE)
    find_library(ROCKSDB_ARCHIVE librocksdb.a)
    if(NOT ROCKSDB_ARCHIVE)
        message(FATAL_ERROR "there is no librocksdb.a: install it, or say -DCOLUMBA_ROCKSDB_STATIC=OFF")
    endif()
    pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET libisal)
    columba_library(columba_store_rocksdb_archive SOURCES rocksdb/hooks/rocksdb_crc.c
        LIBS ${ROCKSDB_ARCHIVE} snappy z bz2 lz4 zstd stdc++ m PkgConfig::ISAL)
    set(crc _ZN7rocksdb6crc32c6ExtendEjPKcm)
    target_compile_definitions(columba_store_rocksdb_archive PUBLIC ROCKSDB_CRC_SYMBOL="${crc}")
    target_link_options(columba_store_rocksdb_archive INTERFACE -Wl,--wrap=${crc},--undefined=__wrap_${crc})
    columba_unit_test(rocksdb_crc LIBS columba_store_rocksdb_archive)
    target_link_libraries(columba_rocksdb INTERFACE
        $<IF:$<BOOL:$<TARGET_PROPERTY:HAS_OWN_ROCKSDB>>,columba_store_rocksdb_archive,${ROCKSDB_LIBRARY}>)
else()
    target_link_libraries(columba_rocksdb INTERFACE ${ROCKSDB_LIBRARY})
endif()
