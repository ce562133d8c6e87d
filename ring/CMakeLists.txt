columba_library(columba_ring
    SOURCES absence.c allocation_cluster.c allocation_join.c bootstrap.c ring_change.c consistency.c
        document.c factors.c join.c keyspaces.c moving.c node_set.c placement.c predecessor.c
        problem.c ring.c ring_difference.c steps.c token.c topology.c topology_check.c upgrade.c
    LIBS columba_base PkgConfig::XXHASH)

columba_unit_test(bootstrap LIBS columba_ring)
columba_unit_test(token LIBS columba_ring)
columba_unit_test(upgrade LIBS columba_ring)
foreach(noun ring_bounds ring_change ring_factors ring_gather keyspaces consistency placement
        topology)
    columba_unit_test(${noun} LIBS columba_ring
        SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/support/ring_cluster.c)
endforeach()
if(COLUMBA_TESTS)
    target_sources(test_ring_bounds PRIVATE
        ${CMAKE_SOURCE_DIR}/tests/unit/ring/test_ring_bounds_changes.c)
    target_link_options(test_ring_bounds PRIVATE
        -Wl,--wrap=arena_allocate,--wrap=arena_allocate_zero,--wrap=arena_allocate_array)
endif()
set(growing ${CMAKE_SOURCE_DIR}/tests/unit/support/ring_cluster.c
    ${CMAKE_SOURCE_DIR}/tests/unit/ring/ring_growing.c)
columba_unit_test(allocation LIBS columba_ring SOURCES ${growing})
columba_unit_test(allocation_growth LIBS columba_ring SOURCES ${growing} LABELS slow)
columba_fuzz_target(document LIBS columba_ring)
