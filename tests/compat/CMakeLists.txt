# What earlier releases wrote, and what was written for them. tests/compat/release builds them.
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
columba_compat_test(sized sized)
columba_compat_test(names released_names)
set_tests_properties(compat_names PROPERTIES FIXTURES_REQUIRED relay)

# These build a release.
foreach(name first_library first_programs released_import)
    columba_compat_test(${name} ${name})
endforeach()
foreach(commit 3381cf42 a2d93daa 75909997 2f8899fc 1432f11c)
    columba_compat_test(library_${commit} released_library ARGUMENTS ${commit})
    columba_compat_test(upgrade_${commit} ../cluster/operations/upgrade ARGUMENTS ${commit})
endforeach()
foreach(commit a2d93daa 75909997 2f8899fc 1432f11c)
    columba_compat_test(bindings_${commit} released_bindings ARGUMENTS ${commit})
endforeach()
foreach(commit 75909997 2f8899fc 1432f11c)
    columba_compat_test(tunnel_${commit} released_tunnel ARGUMENTS ${commit})
endforeach()
columba_compat_test(changes_1432f11c released_changes ARGUMENTS 1432f11c)
columba_compat_test(trace_1432f11c released_trace ARGUMENTS 1432f11c)
columba_compat_test(upgrade_rebuild upgrade_rebuild ARGUMENTS 1432f11c)
columba_compat_test(erase_upgrade ../cluster/operations/erase_upgrade ARGUMENTS 2f8899fc)
columba_compat_test(convert_chat convert_chat ARGUMENTS ncar-zulip)
columba_compat_test(convert_irc convert_chat ARGUMENTS irc-channels irc-threads LABELS slow)
