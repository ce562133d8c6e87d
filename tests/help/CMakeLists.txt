# Help, examples, suggestions, completion and docs/reference/commands.md: label help.
if(COLUMBA_SANITIZE OR NOT TARGET columba-bench)
    return()
endif()
foreach(name pages completion reference empty)
    add_test(NAME help_${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${name})
    set_tests_properties(help_${name} PROPERTIES LABELS help
        ENVIRONMENT "COLUMBA_BUILD_DIR=${CMAKE_BINARY_DIR};PYTHONDONTWRITEBYTECODE=1")
endforeach()
