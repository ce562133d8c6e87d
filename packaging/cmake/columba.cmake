# How every Columba library, program and test is compiled.

include(${CMAKE_CURRENT_LIST_DIR}/compilers.cmake)
columba_compiler_check(C)

add_library(columba_options INTERFACE)
target_compile_options(columba_options INTERFACE
    -Wall -Wextra -Wconversion -Wshadow $<$<BOOL:${COLUMBA_WERROR}>:-Werror>
    -fno-strict-aliasing -fvisibility=hidden)
target_include_directories(columba_options INTERFACE ${PROJECT_SOURCE_DIR})
target_compile_definitions(columba_options INTERFACE
    _GNU_SOURCE COLUMBA_VERSION="${PROJECT_VERSION}")
if(LINUX)
    # Some linkers write an RPATH by default, which LD_LIBRARY_PATH cannot override.
    target_link_options(columba_options INTERFACE LINKER:--enable-new-dtags)
    # Each program and library loads only what it calls, not all that base/ may need.
    target_link_options(columba_options INTERFACE LINKER:--as-needed)
endif()
if(COLUMBA_SANITIZE)
    target_compile_options(columba_options INTERFACE
        -fsanitize=${COLUMBA_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
    target_link_options(columba_options INTERFACE -fsanitize=${COLUMBA_SANITIZE})
    target_compile_definitions(columba_options INTERFACE COLUMBA_SANITIZED)
endif()
if(COLUMBA_SANITIZE MATCHES address)
    target_compile_definitions(columba_options INTERFACE COLUMBA_SANITIZED_ADDRESSES)
    # A variable that nobody has set is not zero by luck.
    target_compile_options(columba_options INTERFACE -ftrivial-auto-var-init=pattern)
endif()
# To tell the fuzzer of each comparison is a call, which every other test of that build pays for too.
# It helps where it has minutes.
if(COLUMBA_FUZZ STREQUAL comparisons)
    target_compile_options(columba_options INTERFACE -fsanitize=fuzzer-no-link)
elseif(COLUMBA_FUZZ)
    target_compile_options(columba_options INTERFACE
        -fsanitize-coverage=inline-8bit-counters,pc-table)
endif()
if(CMAKE_C_COMPILER_ID STREQUAL GNU)
    # GCC would turn a malloc of a struct that is then initialised into a calloc, which escapes the
    # faults that tests inject into malloc.
    target_compile_options(columba_options INTERFACE -fno-builtin-malloc)
endif()
if(CMAKE_C_COMPILER_ID MATCHES Clang)
    # Debian 12's valgrind cannot read the DWARF 5 of Clang.
    target_compile_options(columba_options INTERFACE -fdebug-default-version=4)
endif()

# columba_sources(OUT FOLDER…): the C files that lie directly in these folders.
function(columba_sources out)
    list(TRANSFORM ARGN APPEND /*.c OUTPUT_VARIABLE patterns)
    file(GLOB found CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} ${patterns})
    set(${out} ${found} PARENT_SCOPE)
endfunction()

# columba_unit_sources(OUT NAME…): the files of these names, in whichever folder of tests/unit.
function(columba_unit_sources out)
    if(NOT COLUMBA_TESTS)
        return()
    endif()
    set(paths)
    foreach(name IN LISTS ARGN)
        file(GLOB_RECURSE found ${PROJECT_SOURCE_DIR}/tests/unit/${name})
        list(LENGTH found count)
        if(NOT count EQUAL 1)
            message(FATAL_ERROR "tests/unit must have exactly one ${name}, but has ${count}")
        endif()
        list(APPEND paths ${found})
    endforeach()
    set(${out} ${paths} PARENT_SCOPE)
endfunction()

# To optimise code that is full of a sanitizer's checks takes longer than all the rest of compiling it.
# That pays only for what the simulator and the long tests compute with.
function(columba_optimisation_choose target)
    if(COLUMBA_SANITIZE MATCHES address AND NOT COLUMBA_FUZZ STREQUAL comparisons AND NOT target MATCHES
       "^columba_(base|proto|ring|gossip|core|store|client_core|sim_parts|stage)$")
        target_compile_options(${target} PRIVATE -O0)
    endif()
endfunction()

# columba_library(NAME [FOLDERS …] [SOURCES …] LIBS …): a static library.
function(columba_library name)
    cmake_parse_arguments(ARG "" "" "FOLDERS;SOURCES;LIBS" ${ARGN})
    if(ARG_FOLDERS)
        columba_sources(found ${ARG_FOLDERS})
        list(APPEND ARG_SOURCES ${found})
    endif()
    add_library(${name} STATIC ${ARG_SOURCES})
    columba_optimisation_choose(${name})
    target_link_libraries(${name} PUBLIC ${ARG_LIBS} PRIVATE columba_options)
    target_include_directories(${name} PUBLIC ${PROJECT_SOURCE_DIR})
endfunction()

# columba_program(NAME [FOLDERS …] [SOURCES …] LIBS …)
function(columba_program name)
    cmake_parse_arguments(ARG "" "" "FOLDERS;SOURCES;LIBS" ${ARGN})
    if(ARG_FOLDERS)
        columba_sources(found ${ARG_FOLDERS})
        list(APPEND ARG_SOURCES ${found})
    endif()
    add_executable(${name} ${ARG_SOURCES})
    columba_optimisation_choose(${name})
    target_link_libraries(${name} PRIVATE columba_options ${ARG_LIBS})
endfunction()

# Hundreds of test programs take minutes with the system's linker; what is installed keeps that one.
include(CheckLinkerFlag)
if(COLUMBA_TESTS OR COLUMBA_FUZZ)
    check_linker_flag(C -fuse-ld=mold COLUMBA_HAS_MOLD)
endif()
if(COLUMBA_HAS_MOLD)
    set(COLUMBA_TEST_LINKER -fuse-ld=mold)
endif()

# What tests/unit/support/call_faults.c stands in front of: among the LIBS of each test that has it.
set(COLUMBA_FAULTY_CALLS calloc close fdopen fopen fsync ftruncate malloc mkdir open open_memstream
    pwrite read realloc remove rename renameat2 scandir statvfs symlink write)
list(TRANSFORM COLUMBA_FAULTY_CALLS PREPEND -Wl,--wrap=)

# columba_unit_test(NOUN LIBS … [LABELS …] [TIMEOUT s]): test_NOUN.c of tests/unit as a cmocka program.
function(columba_unit_test noun)
    if(NOT COLUMBA_TESTS)
        return()
    endif()
    cmake_parse_arguments(ARG "" "TIMEOUT" "LIBS;LABELS;SOURCES" ${ARGN})
    columba_unit_sources(main test_${noun}.c)
    add_executable(test_${noun} ${main} ${ARG_SOURCES})
    target_link_libraries(test_${noun} PRIVATE columba_options ${ARG_LIBS} PkgConfig::CMOCKA)
    target_link_options(test_${noun} PRIVATE ${COLUMBA_TEST_LINKER})
    # Most of a test's own lines run once: to optimise them takes longer than all their runs.
    target_compile_options(test_${noun} PRIVATE -O0)
    add_test(NAME ${noun} COMMAND test_${noun})
    set_tests_properties(${noun} PROPERTIES LABELS "${ARG_LABELS}" SKIP_RETURN_CODE 77)
    if(ARG_TIMEOUT)
        set_tests_properties(${noun} PROPERTIES TIMEOUT ${ARG_TIMEOUT})
    endif()
    # All that the thread sanitizer's build needs.
    if(NOT TARGET threads_tests)
        add_custom_target(threads_tests)
    endif()
    if("threads" IN_LIST ARG_LABELS)
        add_dependencies(threads_tests test_${noun})
    endif()
endfunction()

# columba_tests_compute(TEST…): these keep a core busy for long. They run first and one after the
# other, beside the clusters, which mostly wait.
function(columba_tests_compute)
    foreach(test IN LISTS ARGN)
        if(TEST ${test})
            set_tests_properties(${test} PROPERTIES COST 100 RESOURCE_LOCK core)
        endif()
    endforeach()
endfunction()

# columba_tests_on_disk(TEST…): these are about the file system or the page cache, so their files
# stay out of memory.
function(columba_tests_on_disk)
    foreach(test IN LISTS ARGN)
        if(TEST ${test})
            set_property(TEST ${test} APPEND PROPERTY ENVIRONMENT_MODIFICATION TMPDIR=set:/var/tmp)
        endif()
    endforeach()
endfunction()

# columba_fuzz_target(NOUN LIBS …): tests/fuzz/fuzz_NOUN.c under libFuzzer, built with COLUMBA_FUZZ.
function(columba_fuzz_target noun)
    if(NOT COLUMBA_FUZZ)
        return()
    endif()
    cmake_parse_arguments(ARG "" "" "LIBS" ${ARGN})
    add_executable(fuzz_${noun} ${PROJECT_SOURCE_DIR}/tests/fuzz/fuzz_${noun}.c)
    target_compile_options(fuzz_${noun} PRIVATE -fsanitize=fuzzer)
    target_link_options(fuzz_${noun} PRIVATE -fsanitize=fuzzer ${COLUMBA_TEST_LINKER})
    target_link_libraries(fuzz_${noun} PRIVATE columba_options ${ARG_LIBS})
    if(NOT TARGET fuzz_targets)
        add_custom_target(fuzz_targets)
    endif()
    add_dependencies(fuzz_targets fuzz_${noun})
endfunction()
