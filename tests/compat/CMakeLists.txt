# What earlier releases wrote, and what was written for them. tests/compat/release builds them.
if(NOT COLUMBA_ROCKSDB OR COLUMBA_SANITIZE)
    return()
endif()
function(columba_compat_test name script)
    cmake_parse_arguments(ARG "" "" "ARGUMENTS;LABELS" ${ARGN})
    add_test(NAME compat_${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARG_ARGUMENTS})
    # The first test that needs a release waits for its build.
    set_tests_properties(compat_${name} PROPERTIES
        LABELS "cluster;heavy;released;${ARG_LABELS}" TIMEOUT 1200 SKIP_RETURN_CODE 77 COST 10
        ENVIRONMENT COLUMBA_BUILD_DIR=${CMAKE_BINARY_DIR})
endfunction()

foreach(name convert first_library first_programs released_import released_library)
    columba_compat_test(${name} ${name})
endforeach()
columba_compat_test(convert_chat convert_chat ARGUMENTS ncar-zulip)
columba_compat_test(convert_irc convert_chat ARGUMENTS irc-channels irc-threads LABELS slow)
