# The Python package. An interpreter cannot load a library that was built with sanitizers.
if(COLUMBA_SANITIZE OR NOT COLUMBA_ROCKSDB)
    return()
endif()
add_test(NAME python_tools COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tools)
set_tests_properties(python_tools PROPERTIES FIXTURES_SETUP python_tools)
add_test(NAME python COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run)
add_test(NAME python_from_git COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --from-git)
set_tests_properties(python python_from_git PROPERTIES LABELS "cluster;heavy")
set_tests_properties(python_from_git PROPERTIES LABELS "cluster;heavy;slow" TIMEOUT 1800)
add_test(NAME python_sdist COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/sdist)
set_tests_properties(python_sdist PROPERTIES LABELS "heavy")
set_tests_properties(python_tools python python_from_git python_sdist PROPERTIES
    SKIP_RETURN_CODE 77 ENVIRONMENT COLUMBA_BUILD_DIR=${CMAKE_BINARY_DIR})
# It is long, and would otherwise run alone at the end.
if(TEST python)
    set_tests_properties(python PROPERTIES COST 50)
endif()
