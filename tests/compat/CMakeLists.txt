# What was written for the last release, and the data of the first. See README.md.
if(NOT COLUMBA_ROCKSDB OR COLUMBA_SANITIZE)
    return()
endif()

add_test(NAME compat_frozen COMMAND sha256sum --check --quiet SHA256SUMS
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/interfaces)
set_tests_properties(compat_frozen PROPERTIES LABELS tidy)

function(columba_compat_test name script)
    cmake_parse_arguments(ARG "" "" "ARGUMENTS;LABELS" ${ARGN})
    add_test(NAME compat_${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARG_ARGUMENTS})
    # The first test that needs a release waits for its build.
    set_tests_properties(compat_${name} PROPERTIES
        LABELS "cluster;heavy;${ARG_LABELS}" TIMEOUT 1200 SKIP_RETURN_CODE 77 COST 10
        ENVIRONMENT COLUMBA_BUILD_DIR=${CMAKE_BINARY_DIR})
endfunction()

columba_compat_test(convert convert)
columba_compat_test(convert_chat convert_chat ARGUMENTS ncar-zulip irc-channels irc-threads LABELS slow)
columba_compat_test(names released_names)
set_tests_properties(compat_names PROPERTIES FIXTURES_REQUIRED relay)
columba_compat_test(upgrade ../cluster/operations/upgrade)
