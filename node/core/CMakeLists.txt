# A request is a file of its own, and a line in proto/request.h.
columba_library(columba_core
    FOLDERS . machine machine/rows replica replica/log replica/page replica/session
        coordinator coordinator/channel coordinator/members coordinator/messages coordinator/read
        coordinator/crowd coordinator/records coordinator/rows coordinator/sync
        task task/cleanup task/delivery task/repair task/streaming
        request request/change request/tables
    LIBS columba_base columba_proto columba_ring columba_store PkgConfig::XXHASH)

# Tests of whole cores: every order of what is under way between them (tests/unit/node/core/support/race_world.h).
function(columba_race_test name)
    columba_unit_test(${name} LIBS columba_core
        SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/node/core/support/race_world.c
            ${CMAKE_SOURCE_DIR}/tests/unit/node/core/support/races.c
            ${CMAKE_SOURCE_DIR}/tests/unit/support/ring_cluster.c
            ${CMAKE_SOURCE_DIR}/tests/sim/model/found.c
            ${CMAKE_SOURCE_DIR}/tests/sim/model/transcript.c ${ARGN})
endfunction()

columba_unit_test(act_clock LIBS columba_core)
columba_race_test(act_turns)
columba_unit_test(cluster_view LIBS columba_core
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/support/ring_cluster.c)
columba_race_test(fingerprints)
columba_race_test(first_wins)
columba_unit_test(fanout_scale LIBS columba_core
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/support/ring_cluster.c)
columba_race_test(hints)
columba_unit_test(intake LIBS columba_core)
columba_unit_test(fair_queue LIBS columba_core)
columba_unit_test(interest LIBS columba_core
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/support/ring_cluster.c)
columba_unit_test(follow LIBS columba_core)
columba_unit_test(keeper LIBS columba_core
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/support/ring_cluster.c)
columba_unit_test(latch LIBS columba_core)
columba_unit_test(log_tail LIBS columba_core)
columba_unit_test(machine LIBS columba_core
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/support/ring_cluster.c)
columba_unit_test(history_cache LIBS columba_core SOURCES ${CMAKE_SOURCE_DIR}/tests/sim/model/found.c)
columba_unit_test(peer_answer LIBS columba_core)
columba_unit_test(quota LIBS columba_core)
columba_unit_test(reading LIBS columba_core)
columba_unit_test(message_row LIBS columba_core)
columba_unit_test(record_row LIBS columba_core)
columba_unit_test(recent LIBS columba_core)
columba_unit_test(compare LIBS columba_core
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/support/ring_cluster.c)
columba_race_test(registers ${CMAKE_SOURCE_DIR}/tests/sim/model/register_history.c)
columba_race_test(rebuild)
columba_unit_test(relay LIBS columba_core
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/support/ring_cluster.c)
columba_race_test(repair)
columba_race_test(scrub)
columba_unit_test(settle LIBS columba_core)
columba_race_test(streaming)
columba_race_test(clean)
columba_race_test(erase_batch)
columba_race_test(erase_delay)
columba_race_test(taken_back)
columba_race_test(acceptors)
columba_race_test(makers)
columba_race_test(removed_member)
columba_race_test(hot_group)
columba_race_test(crowd)
columba_race_test(outbox)
columba_race_test(moved)
columba_race_test(retry)
columba_race_test(sync ${CMAKE_SOURCE_DIR}/tests/unit/node/core/coordinator/test_sync_calm.c)
columba_race_test(garbage)
columba_race_test(tasks)
columba_race_test(forged_answer)
columba_race_test(living_page)
if(COLUMBA_TESTS)
    add_test(NAME living_page_million COMMAND test_living_page 1000000)
    set_tests_properties(living_page_million PROPERTIES LABELS slow)
endif()
columba_race_test(wide_rows ${CMAKE_SOURCE_DIR}/tests/sim/model/wide_history.c)
columba_race_test(row_purges ${CMAKE_SOURCE_DIR}/tests/sim/model/set_history.c)
columba_race_test(row_changes ${CMAKE_SOURCE_DIR}/tests/sim/model/row_history.c
    ${CMAKE_SOURCE_DIR}/tests/sim/model/linearity.c)
columba_race_test(devices ${CMAKE_SOURCE_DIR}/tests/unit/node/core/coordinator/test_devices_trimming.c
    ${CMAKE_SOURCE_DIR}/tests/unit/node/core/coordinator/test_devices_unlinking.c)
columba_unit_test(user_log LIBS columba_core)
columba_unit_test(replica_write LIBS columba_core
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/support/ring_cluster.c
        ${CMAKE_SOURCE_DIR}/tests/sim/model/found.c
            ${CMAKE_SOURCE_DIR}/tests/unit/node/core/replica/test_replica_write_ids.c)
set(solo_sources solo.c ring_cluster.c test_solo_logs.c test_solo_mishaps.c test_solo_outbox.c
    test_solo_pages.c test_solo_pushes.c test_solo_rechecks.c
    test_solo_repair.c test_solo_replica.c test_solo_rows.c
    test_solo_folds.c test_solo_pace.c test_solo_background.c test_solo_upkeep.c
    solo_hindrance.c test_solo_machine.c test_solo_served.c test_solo_moves.c
    test_solo_runs.c test_solo_sessions.c test_solo_trim.c test_solo_hints.c test_solo_tasks.c
    test_solo_answers.c test_solo_peers.c test_solo_requests.c test_solo_told.c
    test_solo_mending.c test_solo_members.c test_solo_threads.c test_solo_moderation.c
    test_solo_counts.c test_solo_order.c)
columba_unit_sources(solo_sources ${solo_sources})
columba_unit_test(solo LIBS columba_core
    SOURCES ${solo_sources} ${CMAKE_SOURCE_DIR}/tests/sim/model/found.c)
set(solo_support solo.c ring_cluster.c)
columba_unit_sources(solo_support ${solo_support})
foreach(test blind_puts long_inbox range_deletion request_growth row_order tables)
    columba_unit_test(${test} LIBS columba_core
        SOURCES ${solo_support} ${CMAKE_SOURCE_DIR}/tests/sim/model/found.c)
endforeach()
if(COLUMBA_TESTS)
    foreach(name arena_allocate arena_allocate_array arena_allocate_zero arena_copy)
        foreach(test solo blind_puts long_inbox range_deletion request_growth row_order tables)
            target_link_options(test_${test} PRIVATE -Wl,--wrap=${name})
        endforeach()
    endforeach()
    target_link_options(test_solo PRIVATE -Wl,--wrap=mail_answer)
endif()
columba_unit_test(version_cache LIBS columba_core)
columba_unit_test(waiters LIBS columba_core)

columba_fuzz_target(core LIBS columba_core columba_sim_parts)
columba_unit_test(erasure LIBS columba_core)
