cmake_minimum_required(VERSION 3.25)
project(columba VERSION 0.1.0 LANGUAGES C)

set(CMAKE_C_STANDARD 11)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(CMAKE_LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)
set(CMAKE_ARCHIVE_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)

if(NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "" FORCE)
endif()

option(COLUMBA_ROCKSDB "Build the RocksDB engine (off: in-memory engine only)" ON)
option(COLUMBA_ROCKSDB_STATIC
    "Link RocksDB into the node: faster, but a new RocksDB then takes a new build" ON)
option(COLUMBA_TESTS "Build the tests" ON)
set(COLUMBA_FUZZ "" CACHE STRING
    "Build the fuzz targets (needs clang), guided by \"edges\", or by \"comparisons\" too")
set(COLUMBA_SANITIZE "" CACHE STRING "Sanitizers, as for -fsanitize= (address,undefined or thread)")

include(GNUInstallDirs)
include(cmake/columba.cmake)

find_program(CCACHE ccache)
if(CCACHE AND NOT CMAKE_C_COMPILER_LAUNCHER)
    # One clone's objects serve the next one, wherever it lies; and what is not there yet is not
    # preprocessed twice.
    set(CMAKE_C_COMPILER_LAUNCHER
        env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 ${CCACHE})
endif()

find_package(PkgConfig REQUIRED)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(CARES REQUIRED IMPORTED_TARGET libcares)
pkg_check_modules(SQLITE REQUIRED IMPORTED_TARGET sqlite3)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl)
pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET jansson)
pkg_check_modules(POPT REQUIRED IMPORTED_TARGET popt)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
pkg_check_modules(SMARTCOLS REQUIRED IMPORTED_TARGET smartcols)
pkg_check_modules(QRENCODE REQUIRED IMPORTED_TARGET libqrencode)
pkg_check_modules(NCURSES REQUIRED IMPORTED_TARGET ncursesw)
find_library(UNISTRING_LIBRARY unistring REQUIRED)
if(COLUMBA_ROCKSDB)
    # The glue to RocksDB is C++ (node/store/*.cc). Its compiler goes with that of C, for they share
    # the sanitizers, and programs are linked as C all the same.
    if(CMAKE_C_COMPILER_ID MATCHES Clang)
        string(REGEX REPLACE "clang([^/]*)$" "clang++\\1" clangxx ${CMAKE_C_COMPILER})
        find_program(CMAKE_CXX_COMPILER NAMES ${clangxx} clang++)
    endif()
    enable_language(CXX)
    set(CMAKE_CXX_STANDARD 17)
    set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_C_COMPILER_LAUNCHER})
    set(CMAKE_CXX_LINKER_PREFERENCE_PROPAGATES OFF)
endif()

if(COLUMBA_TESTS)
    enable_testing()
    pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)
endif()

# The order is the direction of dependency: a folder sees only those above it.
foreach(part base noise trust proto ring gossip node client bench packaging examples tests)
    if(EXISTS ${CMAKE_SOURCE_DIR}/${part}/CMakeLists.txt)
        add_subdirectory(${part})
    endif()
endforeach()
if(COLUMBA_FUZZ)
    add_subdirectory(tests/fuzz)
endif()
columba_all_but(released)
columba_all_but(sanitized)
