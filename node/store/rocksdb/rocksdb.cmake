# columba_rocksdb: the system's shared RocksDB.
find_library(ROCKSDB_LIBRARY rocksdb REQUIRED)
find_path(ROCKSDB_INCLUDE_DIR rocksdb/version.h REQUIRED)
set(header ${ROCKSDB_INCLUDE_DIR}/rocksdb/version.h)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${header})
file(STRINGS ${header} version REGEX "^#define ROCKSDB_(MAJOR|MINOR) ")
list(TRANSFORM version REPLACE ".* " "")
list(JOIN version . version)

# The memtable and hooks/rocksdb_handles.h rely on layouts that no public header has. Before you add
# a release, compare them with its source, and run this folder's tests with it.
if(NOT version MATCHES "^(7\\.8|9\\.10)$")
    message(FATAL_ERROR " RocksDB ${version} is untested: use 7.8 (Debian 12) or 9.10 (Debian 13)")
endif()
message(STATUS "Found RocksDB ${version}")
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

add_library(columba_rocksdb INTERFACE)
target_include_directories(columba_rocksdb SYSTEM INTERFACE ${ROCKSDB_INCLUDE_DIR})
target_link_libraries(columba_rocksdb INTERFACE ${ROCKSDB_LIBRARY})
