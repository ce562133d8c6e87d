# The drills need root and take many minutes, so they are run by hand (README.md).
add_test(NAME helm_chart COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/chart ${PROJECT_VERSION})
set_tests_properties(helm_chart PROPERTIES LABELS docs SKIP_RETURN_CODE 77)
