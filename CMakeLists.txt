cmake_minimum_required(VERSION 4.4)

# The release number has one source: the public header.
set(header ${CMAKE_CURRENT_SOURCE_DIR}/client/include/columba.h)
file(STRINGS ${header} release REGEX "^#define COLUMBA_VERSION_(MAJOR|MINOR|PATCH) ")
list(TRANSFORM release REPLACE ".* " "")
list(JOIN release . release)
project(columba VERSION ${release} LANGUAGES C)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${header})

set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)

# As a part of another project (FetchContent), Columba leaves these choices to that project.
set(is_subproject ON)
if(PROJECT_IS_TOP_LEVEL)
    set(is_subproject OFF)
    set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
    set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
    set(CMAKE_LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)
    set(CMAKE_ARCHIVE_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)
    if(NOT CMAKE_BUILD_TYPE)
        set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "" FORCE)
    endif()
    find_program(CCACHE ccache)
endif()

option(COLUMBA_CLIENT_ONLY "Build only libcolumba and libcolumba-mls" ${is_subproject})
option(COLUMBA_ROCKSDB "Build the RocksDB engine (off: in-memory engine only)" ON)
option(COLUMBA_JEMALLOC "Link jemalloc into the node: faster, but it takes more memory" ON)
option(COLUMBA_TESTS "Build the tests" OFF)
option(COLUMBA_WERROR "Treat compiler warnings as errors" OFF)
set(COLUMBA_FUZZ "" CACHE STRING
    "Build the fuzz targets (needs clang), guided by \"edges\", or by \"comparisons\" too")
set(COLUMBA_SANITIZE "" CACHE STRING "Sanitizers, as for -fsanitize= (address,undefined or thread)")

if(is_subproject AND NOT COLUMBA_CLIENT_ONLY)
    message(FATAL_ERROR "Inside another project only Columba's libraries can be built: "
        "set COLUMBA_CLIENT_ONLY=ON, and build the node and the programs separately")
elseif(COLUMBA_CLIENT_ONLY AND (COLUMBA_TESTS OR COLUMBA_FUZZ))
    message(FATAL_ERROR "Columba's tests need the node: "
        "with COLUMBA_CLIENT_ONLY=ON, set COLUMBA_TESTS=OFF and leave COLUMBA_FUZZ empty")
endif()

include(GNUInstallDirs)
include(packaging/cmake/columba.cmake)

if(PROJECT_IS_TOP_LEVEL AND CCACHE AND NOT CMAKE_C_COMPILER_LAUNCHER)
    # One clone's objects serve the next one, wherever it lies; and what is not there yet is not
    # preprocessed twice.
    set(CMAKE_C_COMPILER_LAUNCHER
        env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 ${CCACHE})
endif()

find_package(PkgConfig REQUIRED)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(CARES REQUIRED IMPORTED_TARGET libcares)
find_library(WSLAY_LIBRARY wslay REQUIRED)
pkg_check_modules(SQLITE REQUIRED IMPORTED_TARGET sqlite3)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
find_library(UNISTRING_LIBRARY unistring REQUIRED)
if(COLUMBA_CLIENT_ONLY)
    foreach(part base trust proto ring client packaging)
        add_subdirectory(${part})
    endforeach()
    return()
endif()

pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET jansson)
pkg_check_modules(POPT REQUIRED IMPORTED_TARGET popt)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
pkg_check_modules(SMARTCOLS REQUIRED IMPORTED_TARGET smartcols)
pkg_check_modules(QRENCODE REQUIRED IMPORTED_TARGET libqrencode)
pkg_check_modules(EDIT REQUIRED IMPORTED_TARGET libedit)
pkg_check_modules(NCURSES REQUIRED IMPORTED_TARGET ncursesw)
if(COLUMBA_ROCKSDB)
    # The glue to RocksDB is C++ (node/store/*.cc). Its compiler goes with that of C, for they share
    # the sanitizers, and programs are linked as C all the same.
    if(CMAKE_C_COMPILER_ID MATCHES Clang)
        string(REGEX REPLACE "clang([^/]*)$" "clang++\\1" clangxx ${CMAKE_C_COMPILER})
        find_program(CMAKE_CXX_COMPILER NAMES ${clangxx} clang++)
    endif()
    enable_language(CXX)
    columba_compiler_check(CXX)
    set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_C_COMPILER_LAUNCHER})
    set(CMAKE_CXX_LINKER_PREFERENCE_PROPAGATES OFF)
endif()

if(COLUMBA_TESTS)
    enable_testing()
    pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)
endif()

# The order is the direction of dependency: a folder sees only those above it.
foreach(part base trust proto outbound ring gossip node client cli tools gateway bench packaging examples tests)
    if(EXISTS ${CMAKE_SOURCE_DIR}/${part}/CMakeLists.txt)
        add_subdirectory(${part})
    endif()
endforeach()
if(COLUMBA_FUZZ)
    add_subdirectory(tests/fuzz)
endif()
