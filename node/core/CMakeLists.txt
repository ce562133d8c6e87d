# A request is a file of its own, and a line in proto/request.h.
file(GLOB requests CONFIGURE_DEPENDS request/*.c)
columba_library(columba_core
    SOURCES config.c core.c keeper.c report.c state.c
        machine/answer.c machine/batch.c machine/clock.c machine/cluster.c machine/effects.c machine/mail.c
        machine/intake.c machine/latch.c machine/op.c machine/partition.c machine/peer_status.c machine/parts.c machine/quota.c machine/recovery.c machine/tail.c machine/tasks.c
        replica/acceptor.c replica/collect.c replica/committed.c replica/compare.c replica/fanout.c replica/fold.c replica/fold_for.c replica/follow.c replica/growth.c replica/ids_bound.c replica/interest.c replica/log_read.c replica/log_recovery.c replica/logs_read.c
        replica/log_rows.c replica/log_tail.c replica/session.c replica/signal.c replica/inbox_page.c replica/dead_runs.c replica/dead_runs_kept.c replica/living_page.c replica/newest.c replica/news.c
        replica/outbox.c replica/read.c replica/recent.c replica/relay.c replica/user_log.c replica/version_cache.c replica/look.c replica/write.c
        coordinator/act.c coordinator/act_rows.c coordinator/act_rules.c coordinator/act_tell.c coordinator/contact.c coordinator/invitation.c coordinator/maker.c coordinator/throttle.c
        coordinator/admission.c coordinator/attempts.c coordinator/device_row.c coordinator/channel_leave.c coordinator/channel_news.c coordinator/channel_rows.c coordinator/done.c coordinator/fanout.c coordinator/followed.c coordinator/heir.c coordinator/hints.c coordinator/levels.c coordinator/members.c
        coordinator/member_row.c coordinator/members_cache.c coordinator/message_row.c coordinator/pins.c coordinator/position.c coordinator/peer_answer.c coordinator/read.c
        coordinator/read_activity.c coordinator/read_living.c coordinator/reader.c coordinator/reading.c coordinator/read_merge.c coordinator/read_page.c coordinator/register_state.c coordinator/registers.c coordinator/session_logs.c coordinator/settle.c coordinator/shared_read.c coordinator/sync.c coordinator/previews.c coordinator/receipt.c coordinator/watermark.c
        coordinator/sync_channels.c coordinator/sync_content.c coordinator/sync_log.c
        coordinator/sync_store.c coordinator/wide_row.c coordinator/write.c
        ${requests}
        task/clean.c task/dispute.c task/gain.c task/garbage.c task/givers.c task/hint_replay.c task/logs_take.c task/mend.c task/peer_change.c task/push.c task/rebuild.c task/reconcile.c task/repair.c task/repair_map.c task/repair_order.c task/settling.c task/streaming.c task/takeover.c task/transfer.c task/trim.c
    LIBS columba_base columba_proto columba_ring columba_store PkgConfig::XXHASH)

# Tests of whole cores: every order of what is under way between them (tests/unit/race_world.h).
function(columba_race_test name)
    columba_unit_test(${name} LIBS columba_core
        SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/race_world.c ${CMAKE_SOURCE_DIR}/tests/unit/races.c
            ${CMAKE_SOURCE_DIR}/tests/unit/ring_cluster.c
            ${CMAKE_SOURCE_DIR}/tests/sim/found.c
            ${CMAKE_SOURCE_DIR}/tests/sim/transcript.c ${ARGN})
endfunction()

columba_unit_test(act_clock LIBS columba_core)
columba_race_test(act_turns)
columba_unit_test(cluster_view LIBS columba_core
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/ring_cluster.c)
columba_race_test(first_wins)
columba_unit_test(fanout_scale LIBS columba_core
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/ring_cluster.c)
columba_race_test(hints)
columba_unit_test(intake LIBS columba_core)
columba_unit_test(interest LIBS columba_core
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/ring_cluster.c)
columba_unit_test(follow LIBS columba_core)
columba_unit_test(keeper LIBS columba_core
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/ring_cluster.c)
columba_unit_test(latch LIBS columba_core)
columba_unit_test(log_tail LIBS columba_core)
columba_unit_test(machine LIBS columba_core
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/ring_cluster.c)
columba_unit_test(peer_answer LIBS columba_core)
columba_unit_test(quota LIBS columba_core)
columba_unit_test(reading LIBS columba_core)
columba_unit_test(message_row LIBS columba_core)
columba_unit_test(recent LIBS columba_core)
columba_unit_test(reconcile LIBS columba_core)
columba_unit_test(compare LIBS columba_core
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/ring_cluster.c)
columba_race_test(registers ${CMAKE_SOURCE_DIR}/tests/sim/register_history.c)
columba_race_test(rebuild)
columba_unit_test(relay LIBS columba_core
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/ring_cluster.c)
columba_race_test(repair)
columba_unit_test(repair_map LIBS columba_core
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/ring_cluster.c)
columba_unit_test(settle LIBS columba_core)
columba_race_test(streaming)
columba_race_test(taken_back)
columba_race_test(acceptors)
columba_race_test(makers)
columba_race_test(removed_member)
columba_race_test(hot_group)
columba_race_test(outbox)
columba_race_test(moved)
columba_race_test(retry)
columba_race_test(sync ${CMAKE_SOURCE_DIR}/tests/unit/test_sync_calm.c)
columba_race_test(garbage)
columba_race_test(tasks)
columba_race_test(forged_answer)
columba_race_test(living_page)
if(COLUMBA_TESTS)
    add_test(NAME living_page_million COMMAND test_living_page 1000000)
    set_tests_properties(living_page_million PROPERTIES LABELS slow)
endif()
columba_race_test(wide_rows ${CMAKE_SOURCE_DIR}/tests/sim/wide_history.c)
columba_race_test(row_changes ${CMAKE_SOURCE_DIR}/tests/sim/row_history.c
    ${CMAKE_SOURCE_DIR}/tests/sim/linearity.c)
columba_race_test(devices ${CMAKE_SOURCE_DIR}/tests/unit/test_devices_trimming.c
    ${CMAKE_SOURCE_DIR}/tests/unit/test_devices_unlinking.c)
columba_unit_test(user_log LIBS columba_core)
columba_unit_test(replica_write LIBS columba_core
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/ring_cluster.c ${CMAKE_SOURCE_DIR}/tests/sim/found.c
            ${CMAKE_SOURCE_DIR}/tests/unit/test_replica_write_ids.c)
set(solo_sources solo.c ring_cluster.c test_solo_logs.c test_solo_mishaps.c test_solo_outbox.c
    test_solo_pages.c test_solo_pushes.c test_solo_repair.c test_solo_replica.c test_solo_rows.c
    test_solo_folds.c test_solo_pace.c
    solo_hindrance.c test_solo_machine.c test_solo_served.c test_solo_moves.c
    test_solo_runs.c test_solo_sessions.c test_solo_trim.c test_solo_hints.c test_solo_tasks.c
    test_solo_answers.c test_solo_peers.c test_solo_requests.c test_solo_told.c
    test_solo_mending.c)
list(TRANSFORM solo_sources PREPEND ${CMAKE_SOURCE_DIR}/tests/unit/)
columba_unit_test(solo LIBS columba_core
    SOURCES ${solo_sources} ${CMAKE_SOURCE_DIR}/tests/sim/found.c)
if(COLUMBA_TESTS)
    foreach(name arena_allocate arena_allocate_array arena_allocate_zero arena_copy mail_answer)
        target_link_options(test_solo PRIVATE -Wl,--wrap=${name})
    endforeach()
endif()
columba_unit_test(version_cache LIBS columba_core)
columba_unit_test(waiters LIBS columba_core)

columba_fuzz_target(core LIBS columba_core columba_sim_parts)
columba_fuzz_target(reconcile LIBS columba_core)
