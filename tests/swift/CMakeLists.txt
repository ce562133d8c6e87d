# The Swift package, which compiles the library itself. One build is enough.
if(COLUMBA_SANITIZE OR NOT COLUMBA_ROCKSDB OR CMAKE_BUILD_TYPE STREQUAL Debug
        OR NOT CMAKE_C_COMPILER_ID STREQUAL GNU)
    return()
endif()
add_test(NAME swift_build COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/build)
add_test(NAME swift_lint COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lint)
add_test(NAME swift_released COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/released)
add_test(NAME swift COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run)
set_tests_properties(swift_build swift_lint swift_released swift PROPERTIES LABELS tidy SKIP_RETURN_CODE 77
    ENVIRONMENT COLUMBA_BUILD_DIR=${CMAKE_BINARY_DIR})
set_tests_properties(swift PROPERTIES LABELS "cluster;heavy" FIXTURES_REQUIRED "swift_build;relay")
# With an empty cache, any of these may be the one that fetches the toolchain.
set_tests_properties(swift_build swift_lint swift_released PROPERTIES TIMEOUT 3000)
set_tests_properties(swift_build PROPERTIES FIXTURES_SETUP swift_build FIXTURES_REQUIRED phones_bundle)
