# The arithmetic of the benchmark scripts. tests/cluster/tools/compare runs them on real nodes.
add_test(NAME bench_reports COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/reports)
set_tests_properties(bench_reports PROPERTIES LABELS docs)
