# The arithmetic of the benchmark scripts. tests/cluster/tools/compare runs them on real nodes.
add_test(NAME bench_reports COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/reports)
set_tests_properties(bench_reports PROPERTIES LABELS docs)

if(COLUMBA_ROCKSDB)
    add_test(NAME cluster_upkeep COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/upkeep --scenarios backup)
    add_test(NAME cluster_upkeep_all COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/upkeep)
    set_tests_properties(cluster_upkeep PROPERTIES LABELS "cluster;once")
    set_tests_properties(cluster_upkeep_all PROPERTIES LABELS "cluster;once;slow")
    set_tests_properties(cluster_upkeep cluster_upkeep_all
        PROPERTIES ENVIRONMENT COLUMBA_BUILD_DIR=${PROJECT_BINARY_DIR})
endif()
