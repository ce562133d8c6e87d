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

# One build is enough for the manual, as in tests/docs.
if(CMAKE_BUILD_TYPE STREQUAL Debug OR NOT CMAKE_C_COMPILER_ID STREQUAL GNU)
    return()
endif()
columba_compat_test(device_model device_model)
columba_compat_test(examples manual_examples)
columba_compat_test(reference manual_reference)

# The last release's pages that run something. Two are left out:
#   upgrade    is about earlier releases, and prints the cluster format; compat_upgrade takes its steps
#   web-chat   starts examples/web_chat, which is an application of this tree's npm workspace
foreach(page README tutorial addresses android backup c-app convert deploy devices encryption erase files
        gateway import-export install keys keyspace-data kotlin kubernetes login messaging
        migrate-from-cassandra monitor notifications operate public-chat python recover relay rows scale
        send-check shell typescript webhooks)
    columba_compat_test(page_${page} manual_page ARGUMENTS ${page})
endforeach()
set_property(TEST compat_page_relay compat_page_webhooks compat_page_public-chat compat_page_send-check
    APPEND PROPERTY FIXTURES_REQUIRED relay)
set_property(TEST compat_page_python compat_page_keyspace-data compat_page_public-chat
    APPEND PROPERTY FIXTURES_REQUIRED python_tools)
set_tests_properties(compat_page_typescript PROPERTIES FIXTURES_REQUIRED npm_cache
    ENVIRONMENT_MODIFICATION PATH=path_list_prepend:${CMAKE_SOURCE_DIR}/tests/web/pinned)
set_tests_properties(compat_page_kotlin PROPERTIES FIXTURES_REQUIRED kotlin)
set_tests_properties(compat_page_android PROPERTIES
    FIXTURES_REQUIRED "kotlin;phones_bundle;kotlin_android_tools")
