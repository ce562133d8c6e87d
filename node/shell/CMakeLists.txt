find_package(Threads REQUIRED)

columba_library(columba_config
    SOURCES address.c config.c config_file.c option.c units.c
    LIBS columba_base PkgConfig::YAML)
columba_unit_test(shell_config LIBS columba_config columba_core)
columba_fuzz_target(config LIBS columba_config)

if(NOT TARGET columba_core)
    return()
endif()

set(shell_store columba_store_files columba_store_locked)
if(COLUMBA_ROCKSDB)
    list(APPEND shell_store columba_store_rocksdb)
endif()
columba_library(columba_shell
    SOURCES account.c admin.c admin_alter.c admin_call.c admin_data.c admin_keyspace.c admin_ring.c admission.c audit.c audit_chain.c backup.c backup_check.c backup_set.c buffer.c check_data.c clock_watch.c cluster.c committer.c connection.c copying.c core_memory.c directory.c disk.c drain.c gossiper.c greeting.c
            handshake.c hints.c job.c job_note.c journal.c key_source.c key_use.c latencies.c listener.c log_limit.c log_stderr.c manifest.c mending.c node.c node_file.c open_files.c ownership.c pace.c passport.c path.c peer.c progress.c push_command.c push_url.c pusher.c readers.c repair_watch.c report.c resuming.c ring_history.c ring_join.c ring_plan.c ring_proposal.c ring_record.c ring_watch.c
            report_info.c report_net.c requests.c restore.c runner.c sandbox.c snapshots.c storage.c store_mark.c stream.c stream_channel.c stream_input.c stream_output.c
            stream_state.c task_report.c tree.c turn.c verify.c
    LIBS columba_config columba_core columba_gossip columba_proto columba_ring columba_trust ${shell_store}
         PkgConfig::UV PkgConfig::JANSSON PkgConfig::CURL PkgConfig::XXHASH Threads::Threads)
columba_program(columbad SOURCES main.c LIBS columba_shell PkgConfig::POPT)
set_property(TARGET columbad PROPERTY HAS_OWN_ROCKSDB ON)

columba_unit_test(shell_directory LIBS columba_shell LABELS threads)
columba_unit_test(committer LIBS columba_shell -Wl,--wrap=pthread_cond_timedwait LABELS threads)
columba_unit_test(log_limit LIBS columba_shell LABELS threads)
columba_unit_test(address LIBS columba_shell)
columba_unit_test(cluster_advice LIBS columba_shell)
columba_unit_test(boundaries LIBS columba_config columba_core columba_store)
columba_unit_test(buffer LIBS columba_shell)
columba_unit_test(pace LIBS columba_shell)
columba_unit_test(shell_parts LIBS columba_shell)
columba_unit_test(runner LIBS columba_shell)
columba_unit_test(sandbox LIBS columba_shell -Wl,--wrap=syscall)
columba_unit_test(manifest LIBS columba_shell)
set(stepped shell_cluster.c shell_sealed.c stepped_cluster.c test_stepped_changes.c
    test_stepped_disks.c
    test_stepped_jobs.c test_stepped_joins.c test_stepped_neighbours.c test_stepped_proposals.c
    test_stepped_reports.c test_stepped_greetings.c test_stepped_copies.c)
list(TRANSFORM stepped PREPEND ${CMAKE_SOURCE_DIR}/tests/unit/)
columba_unit_test(stepped LIBS columba_shell LABELS threads SOURCES ${stepped})
columba_unit_test(account LIBS columba_shell)
if(COLUMBA_TESTS)
    foreach(name getpwnam getuid geteuid initgroups setresgid setresuid setuid)
        target_link_options(test_account PRIVATE -Wl,--wrap=${name})
    endforeach()
    foreach(name uv_hrtime uv_run recv __recv_chk send nanosleep fsync malloc calloc
            core_streaming_hold
            getrandom _exit turn_event core_create core_counters_get core_repaired_through_ms)
        target_link_options(test_stepped PRIVATE -Wl,--wrap=${name})
    endforeach()
endif()
if(COLUMBA_ROCKSDB)
    columba_unit_test(journal LIBS columba_shell)
    columba_unit_test(backup LIBS columba_shell ${COLUMBA_FAULTY_CALLS}
        -Wl,--wrap=json_array_append_new,--wrap=json_array_insert_new,--wrap=json_object_set_new
        -Wl,--wrap=json_copy,--wrap=json_dumps,--wrap=json_pack,--wrap=storage_open_to_read
        -Wl,--wrap=engine_rocksdb_open,--wrap=ring_record_make,--wrap=storage_open_to_fill
        SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/call_faults.c
                ${CMAKE_SOURCE_DIR}/tests/unit/backup_stores.c
                ${CMAKE_SOURCE_DIR}/tests/unit/test_backup_restore.c
                ${CMAKE_SOURCE_DIR}/tests/unit/test_backup_sets.c
                ${CMAKE_SOURCE_DIR}/tests/unit/test_backup_snapshots.c)
    # What tests/unit/held_nodes.c stands in front of.
    set(held_calls core_effect_next core_step nanosleep pthread_create pthread_join recv sleep storage_open
        storage_open_to_fill uv_hrtime)
    list(TRANSFORM held_calls PREPEND -Wl,--wrap=)
    set(held_sources call_faults.c held_nodes.c shell_cluster.c shell_sealed.c
        test_shell_node_audit.c test_shell_node_connections.c test_shell_node_passports.c
        test_shell_node_peers.c test_shell_node_pushes.c test_shell_node_streams.c
        test_shell_node_tasks.c test_shell_node_turns.c test_shell_node_disk.c
        test_shell_node_crowd.c)
    list(TRANSFORM held_sources PREPEND ${CMAKE_SOURCE_DIR}/tests/unit/)
    columba_unit_test(shell_node LIBS columba_shell ${COLUMBA_FAULTY_CALLS} ${held_calls}
        -Wl,--wrap=curl_easy_setopt,--wrap=pclose,--wrap=sodium_memzero
        SOURCES ${held_sources})
endif()
foreach(noun backup cluster_advice committer journal manifest sandbox shell_config shell_directory
        shell_node shell_parts stepped)
    if(TARGET test_${noun})
        target_sources(test_${noun} PRIVATE ${CMAKE_SOURCE_DIR}/tests/unit/leftovers.c)
    endif()
endforeach()
columba_fuzz_target(journal LIBS columba_shell)
columba_fuzz_target(manifest LIBS columba_shell)
set(on_disk)
if(COLUMBA_ROCKSDB)
    set(on_disk shell_start)
endif()
foreach(noun shell_admin shell_cluster shell_gossip shell_hostile shell_limits shell_options
        shell_peers shell_push shell_return shell_trust ${on_disk})
    columba_unit_test(${noun} LIBS columba_shell LABELS threads
        SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/shell_cluster.c
                ${CMAKE_SOURCE_DIR}/tests/unit/shell_sealed.c)
endforeach()
# The same with identities: nothing that holds for frames may depend on how they travel.
if(COLUMBA_TESTS)
    target_sources(test_shell_trust PRIVATE
        ${CMAKE_SOURCE_DIR}/tests/unit/test_shell_trust_rights.c)
    target_compile_definitions(test_shell_trust PRIVATE
        SECURITY_PAGE="${CMAKE_SOURCE_DIR}/docs/SECURITY.md")
    foreach(noun hostile cluster limits)
        add_test(NAME shell_${noun}_sealed COMMAND test_shell_${noun})
        set_tests_properties(shell_${noun}_sealed PROPERTIES LABELS "threads;sanitized" TIMEOUT 120
            ENVIRONMENT COLUMBA_TEST_SEALED=1)
        set_tests_properties(shell_${noun} shell_${noun}_sealed PROPERTIES COST 5)
    endforeach()
endif()
