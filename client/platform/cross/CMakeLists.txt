# The client library for another system. `build` runs this, and sets SYSTEM, SOURCES and
# DEPENDENCIES.
cmake_minimum_required(VERSION 4.4)
project(columba_cross C)

get_filename_component(ROOT ../../.. ABSOLUTE)
include(parts.cmake)
include(${DEPENDENCIES}/dependencies.cmake)
configure_file(${ROOT}/base/error_table.h include/columba_error_table.h COPYONLY)

add_library(columba_options INTERFACE)
target_compile_options(columba_options INTERFACE -std=gnu23 -Wall -Wextra -Wshadow
    -fno-strict-aliasing -fvisibility=hidden -ffunction-sections -fdata-sections
    -ffile-prefix-map=${ROOT}/=)
target_compile_definitions(columba_options INTERFACE ${library_definitions})
target_include_directories(columba_options INTERFACE
    ${ROOT} ${ROOT}/client/include ${PROJECT_BINARY_DIR}/include)
target_link_libraries(columba_options INTERFACE sodium sqlite unistring xxhash)

# columba_part(NAME KIND FOLDER…)
function(columba_part name kind)
    columba_files(files ${ARGN})
    add_library(${name} ${kind} ${files})
    target_link_libraries(${name} PUBLIC columba_options)
endfunction()

columba_part(columba_mls STATIC ${mls_folders})
columba_part(columba_protocol STATIC ${protocol_folders})
columba_part(columba_objects OBJECT ${client_folders})
target_link_libraries(columba_objects PUBLIC columba_protocol columba_mls)

# Whoever ships the library has to ship these with it.
configure_file(${SOURCES}/libsodium/LICENSE licenses/libsodium.txt COPYONLY)
configure_file(${SOURCES}/libunistring/COPYING.LIB licenses/libunistring.txt COPYONLY)
configure_file(${SOURCES}/libunistring/COPYING licenses/libunistring-gpl.txt COPYONLY)
configure_file(${SOURCES}/xxhash/LICENSE licenses/xxhash.txt COPYONLY)

include(${ROOT}/tests/platform/cross.cmake OPTIONAL)

if(SYSTEM STREQUAL wasm)
    target_compile_definitions(columba_options INTERFACE _WASI_EMULATED_GETPID)
    include(${ROOT}/client/platform/wasm/link.cmake)
    return()
endif()

configure_file(${SOURCES}/libmd/COPYING licenses/libmd.txt COPYONLY)
configure_file(${SOURCES}/wslay/COPYING licenses/wslay.txt COPYONLY)
file(COPY ${ROOT}/client/include DESTINATION .)
target_link_libraries(columba_objects PUBLIC md wslay)

# CMake's own rules for these systems pass options that Zig's linker lacks, and its generic system
# has no shared libraries. So the library is linked as a program with -shared.
add_executable(libcolumba)
target_link_libraries(libcolumba PRIVATE columba_objects)
target_link_options(libcolumba PRIVATE -shared -s)
if(SYSTEM STREQUAL macos)
    set_target_properties(libcolumba PROPERTIES SUFFIX .dylib)
    target_link_options(libcolumba PRIVATE -Wl,-dead_strip -Wl,-install_name,@rpath/libcolumba.dylib)
else()
    include(${ROOT}/client/platform/windows/link.cmake)
endif()
