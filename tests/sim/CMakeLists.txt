# What needs no cluster: chance, time, network, model.
columba_library(columba_sim_parts
    FOLDERS model
    SOURCES counted_memory.c network.c random.c schedule.c shrink.c trace.c
    LIBS columba_proto columba_base m PkgConfig::XXHASH)
target_link_libraries(columba_sim_parts PUBLIC columba_ring columba_store)

columba_unit_test(sim_network LIBS columba_sim_parts)
columba_unit_test(sim_shrink LIBS columba_sim_parts)
columba_unit_test(sim_model LIBS columba_sim_parts)
columba_unit_test(linearity LIBS columba_sim_parts)
target_compile_definitions(test_linearity PRIVATE
    LINEARITY_PUBLISHED="${CMAKE_SOURCE_DIR}/../shared/vectors")

if(NOT TARGET columba_core)
    return()
endif()

columba_program(columba-sim
    FOLDERS faults host workload
    SOURCES audit.c diagnosis.c main.c plan.c replicas.c rest.c world.c
    LIBS columba_sim_parts columba_client columba_client_core columba_core columba_gossip columba_store
         columba_proto columba_ring columba_base PkgConfig::POPT PkgConfig::JANSSON
         PkgConfig::SODIUM)
target_link_options(columba-sim PRIVATE ${COLUMBA_TEST_LINKER})

# Code that is slowed down by checks gets through fewer seeds in the same time. What only the logic
# decides needs no sanitizer: the seeds that once found something, and that a seed is one run.
if(COLUMBA_SANITIZE OR CMAKE_BUILD_TYPE STREQUAL Debug)
    set(is_slowed TRUE)
else()
    add_test(NAME sim_determinism COMMAND columba-sim --seed 9001 --seeds 3 --check-determinism)
    add_test(NAME sim_secure_determinism
        COMMAND columba-sim --seed 49 --with secure --check-determinism)
    set_tests_properties(sim_determinism sim_secure_determinism PROPERTIES LABELS sim TIMEOUT 300)
endif()
# columba_sim_test(NAME FIRST SEEDS SLOWED_SEEDS [OPTION…])
function(columba_sim_test name first seeds slowed_seeds)
    if(is_slowed)
        set(seeds ${slowed_seeds})
    endif()
    add_test(NAME ${name} COMMAND columba-sim --seed ${first} --seeds ${seeds} ${ARGN})
    set_tests_properties(${name} PROPERTIES LABELS sim TIMEOUT 600)
endfunction()
columba_sim_test(sim 1 30 2)
columba_sim_test(sim_more 31 70 4)
columba_sim_test(sim_ring 9 4 2 --with ring)
if(NOT is_slowed)
    add_test(NAME sim_ring_several COMMAND columba-sim --seed 1 --seeds 3 --with ring,several)
    set_tests_properties(sim_ring_several PROPERTIES LABELS sim TIMEOUT 600 PASS_REGULAR_EXPRESSION
        " 0 failed;.*ring: [1-9][0-9]* changes of several at once, [1-9][0-9]* taken back, [1-9]")
endif()
columba_sim_test(sim_own_replicas 1 4 1 --with ring,own-replicas)
columba_sim_test(sim_bootstrap 1 6 1 --with bootstrap,healing)
columba_sim_test(sim_bootstrap_ring 9 2 1 --with bootstrap,ring)
columba_sim_test(sim_healing 1 20 2 --with healing)
columba_sim_test(sim_scrub 3 3 1 --with scrub,healing)
columba_sim_test(sim_scrub_one_node 150000012 1 1 --with scrub,erase,healing)
columba_sim_test(sim_scrub_ring 9 2 1 --with scrub,ring)
columba_sim_test(sim_healing_ring 950005 1 1 --with erase,ring,healing)
columba_sim_test(sim_last_of_ring 127 1 1 --with ring)
columba_sim_test(sim_impostors 1 6 1 --with impostors,healing)
columba_sim_test(sim_impostors_far 1 3 1 --with impostors,centres)
columba_sim_test(sim_stream 1 4 1 --with stream,healing)
columba_sim_test(sim_stream_ring 9 2 1 --with stream,ring)
columba_sim_test(sim_erase 5 4 1 --with erase,stream,healing)
columba_sim_test(sim_erase_ring 9 2 1 --with erase,ring)
columba_sim_test(sim_community 1 4 1 --with community)
columba_sim_test(sim_files 1 4 1 --with files)
columba_sim_test(sim_sets 1 4 1 --with sets)
columba_sim_test(sim_tables 1 4 2 --with tables,healing)
columba_sim_test(sim_late 1 6 1 --with late)
columba_sim_test(sim_reactions 1 4 1 --with reactions,healing)
columba_sim_test(sim_pests 1 6 2 --with pests)
columba_sim_test(sim_secure 1 3 1 --with secure)
columba_sim_test(sim_stutter 1 4 4 --with stutter)
set_tests_properties(sim_stutter PROPERTIES PASS_REGULAR_EXPRESSION
    " 0 failed;.*hedged: [0-9]+ sends, [1-9][0-9]+ acknowledged, [1-9]")
columba_sim_test(sim_together 1 4 2 --with together)
columba_sim_test(sim_slow_reload 1 4 1 --with slow-reload)
columba_sim_test(sim_idle 4 3 1 --with idle)
columba_sim_test(sim_short_logs 9 5 1 --with short-logs)
columba_sim_test(sim_unlinking 1 4 1 --with unlinking)
if(NOT is_slowed)
    columba_sim_test(sim_requests 1 6 6 --with community,unlinking,tables --check-requests)
    columba_sim_test(sim_outages 1 2 1 --minutes 0.3 --with ring,outages,erase)
    columba_sim_test(sim_large 6 1 1 --nodes 150 --minutes 0.25 --with ring,outages,erase)
    columba_sim_test(sim_large_ring 6 1 1 --nodes 48 --minutes 0.5 --with ring,erase)
    columba_tests_compute(sim_large sim_large_ring)
    # It takes minutes of CPU, and shares the cores with whole clusters.
    set_tests_properties(sim_large PROPERTIES TIMEOUT 1800)
endif()
add_test(NAME sim_usage COMMAND columba-sim --seeds none)
add_test(NAME sim_usage_outages COMMAND columba-sim --nodes 5 --with ring,outages)
set_tests_properties(sim_usage_outages PROPERTIES PASS_REGULAR_EXPRESSION "more than 12 nodes")
columba_tests_compute(sim sim_more sim_healing)
set_tests_properties(sim_usage PROPERTIES WILL_FAIL TRUE)
# The check repeats Ninja's commands, and one of the known bugs is in the RocksDB engine.
if(NOT is_slowed AND COLUMBA_ROCKSDB AND CMAKE_GENERATOR STREQUAL Ninja)
    set(check_bugs ${CMAKE_CURRENT_SOURCE_DIR}/check_bugs.sh)
    add_test(NAME sim_seeds COMMAND ${check_bugs} seeds ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
    set_tests_properties(sim_seeds PROPERTIES LABELS sim)
    add_test(NAME sim_bugs COMMAND ${check_bugs} ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
    add_test(NAME sim_bugs_sample
        COMMAND ${check_bugs} sample ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR} 12)
    set_tests_properties(sim_bugs PROPERTIES LABELS slow TIMEOUT 3600)
    set_tests_properties(sim_bugs_sample PROPERTIES TIMEOUT 3600 ENVIRONMENT JOBS=1)
    columba_tests_compute(sim_seeds sim_bugs sim_bugs_sample)
endif()
