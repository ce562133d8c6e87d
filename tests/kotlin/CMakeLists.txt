# The Kotlin package. A JVM cannot load a library that was built with sanitizers.
if(COLUMBA_SANITIZE OR NOT COLUMBA_ROCKSDB)
    return()
endif()
add_test(NAME kotlin_build COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/build)
add_test(NAME kotlin_lint COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lint)
add_test(NAME kotlin_released COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/released)
add_test(NAME kotlin COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run)
set_tests_properties(kotlin_build kotlin_lint kotlin_released kotlin PROPERTIES LABELS tidy
    ENVIRONMENT COLUMBA_BUILD_DIR=${CMAKE_BINARY_DIR})
set_tests_properties(kotlin PROPERTIES LABELS "cluster;heavy")
set_tests_properties(kotlin_build PROPERTIES FIXTURES_SETUP kotlin)
set_tests_properties(kotlin_lint kotlin_released kotlin PROPERTIES FIXTURES_REQUIRED kotlin)
