# The drills need root and take many minutes, so they are run by hand (README.md).
add_test(NAME helm_chart COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/chart ${PROJECT_VERSION})
set_tests_properties(helm_chart PROPERTIES LABELS docs SKIP_RETURN_CODE 77)
add_test(NAME proxy_log COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/proxy-log)
set_tests_properties(proxy_log PROPERTIES LABELS tidy SKIP_RETURN_CODE 77
    ENVIRONMENT COLUMBA_BUILD_DIR=${CMAKE_BINARY_DIR})
