# The programs that `check` runs; included by client/platform/cross/CMakeLists.txt.
add_custom_target(checks)
set(suffix_wasm .wasm)
set(suffix_windows .exe)

function(check_program name)
    add_executable(${name} EXCLUDE_FROM_ALL ${ARGN})
    set_target_properties(${name} PROPERTIES SUFFIX "${suffix_${SYSTEM}}")
    target_link_libraries(${name} PRIVATE columba_options)
    target_link_options(${name} PRIVATE -s)
    add_dependencies(checks ${name})
endfunction()

check_program(platform_unicode ${CMAKE_CURRENT_LIST_DIR}/unicode.c ${ROOT}/client/store/lists/words.c)
target_link_libraries(platform_unicode PRIVATE columba_mls)
if(SYSTEM STREQUAL wasm)
    return()
endif()

set(library_windows columba.lib)
set(library_macos libcolumba.dylib)
check_program(platform_chat ${CMAKE_CURRENT_LIST_DIR}/chat.c)
add_dependencies(platform_chat libcolumba)
target_link_options(platform_chat PRIVATE ${library_${SYSTEM}})
if(NOT SYSTEM STREQUAL windows)
    return()
endif()

add_library(cmocka STATIC EXCLUDE_FROM_ALL ${SOURCES}/cmocka/src/cmocka.c)
target_include_directories(cmocka SYSTEM PUBLIC ${SOURCES}/cmocka/include)
target_compile_definitions(cmocka PRIVATE HAVE_SIGNAL_H HAVE_INTTYPES_H HAVE_SNPRINTF HAVE_VSNPRINTF)
target_compile_options(cmocka PRIVATE -w)

# unit_test(NOUN FILE…): test_NOUN.c of tests/unit, with these further files.
function(unit_test noun)
    set(names test_${noun}.c ${ARGN})
    list(TRANSFORM names PREPEND ${ROOT}/tests/unit/)
    file(GLOB_RECURSE files ${names})
    check_program(test_${noun} ${files})
    target_link_libraries(test_${noun} PRIVATE columba_objects cmocka)
    target_compile_options(test_${noun} PRIVATE -O0 -fno-sanitize=undefined
        -include ${ROOT}/tests/platform/windows/tests.h)
endfunction()

# Those that need no fork, shell or wrapped system call.
foreach(noun host name id codec content certificate channel seal client_answer client_clock
        client_connection client_request hpke roster words seen places)
    unit_test(${noun})
endforeach()
foreach(noun group attacks crash reads rules_join)
    unit_test(mls_${noun} mls_world.c)
endforeach()
unit_test(client_routing test_client_nodes.c)
unit_test(store_changes test_store_rows.c)
target_compile_options(test_host PRIVATE "SHELL:-include ${ROOT}/client/platform/windows/posix.h")
