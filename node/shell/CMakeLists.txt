find_package(Threads REQUIRED)

columba_library(columba_config
    FOLDERS config
    LIBS columba_base PkgConfig::YAML)
columba_unit_test(shell_config LIBS columba_config columba_core)
columba_unit_test(memory_plan LIBS columba_config)
columba_fuzz_target(config LIBS columba_config)

if(NOT TARGET columba_core)
    return()
endif()

set(shell_store columba_store_files columba_store_locked)
if(COLUMBA_ROCKSDB)
    list(APPEND shell_store columba_store_rocksdb)
endif()
pkg_check_modules(EXPAT REQUIRED IMPORTED_TARGET expat)
columba_library(columba_shell
    FOLDERS admin audit backup io maintenance monitor net os push report restore ring storage topology
    SOURCES drain.c hints.c latencies.c node.c totals.c turn.c
    LIBS columba_config columba_core columba_gossip columba_proto columba_ring columba_trust
        columba_metrics columba_outbound columba_upgrade ${shell_store} PkgConfig::CARES PkgConfig::EXPAT
         PkgConfig::UV PkgConfig::JANSSON PkgConfig::CURL PkgConfig::XXHASH Threads::Threads)

file(GLOB console_files CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/node/console/*)
list(FILTER console_files INCLUDE REGEX "/[^./]+[.](html|css|js|svg)$")
add_custom_command(OUTPUT console_assets.c DEPENDS http/embed.cmake ${console_files}
    COMMAND ${CMAKE_COMMAND} -DOUTPUT=console_assets.c "-DFILES=${console_files}"
            -P ${CMAKE_CURRENT_SOURCE_DIR}/http/embed.cmake VERBATIM)
pkg_check_modules(MICROHTTPD REQUIRED IMPORTED_TARGET libmicrohttpd)
columba_library(columba_http
    FOLDERS http
    SOURCES console_assets.c
    LIBS columba_shell columba_metrics PkgConfig::MICROHTTPD)

columba_program(columbad SOURCES file_sweeper.c main.c LIBS columba_http columba_popt libcolumba)
# Sanitizers bring their own allocator.
if(COLUMBA_JEMALLOC AND NOT COLUMBA_SANITIZE)
    find_library(JEMALLOC_ARCHIVE libjemalloc_pic.a)
    if(JEMALLOC_ARCHIVE)
        add_library(columba_allocator INTERFACE)
        target_sources(columba_allocator INTERFACE ${CMAKE_CURRENT_SOURCE_DIR}/allocator.c)
        # Whole, or `operator new` would come from libstdc++.
        target_link_libraries(columba_allocator INTERFACE
            "$<LINK_LIBRARY:WHOLE_ARCHIVE,${JEMALLOC_ARCHIVE}>" stdc++ m)
        target_link_options(columba_allocator INTERFACE
            -Wl,--wrap=clock_gettime,--wrap=pthread_cond_init)
        target_link_libraries(columbad PRIVATE columba_allocator)
        columba_unit_test(allocator LIBS columba_allocator)
    else()
        message(WARNING "libjemalloc_pic.a not found, so the node will be slower: "
            "install libjemalloc-dev, or set COLUMBA_JEMALLOC=OFF")
    endif()
endif()
if(COLUMBA_ROCKSDB)
    columba_library(columba_exhaustion SOURCES os/exhaustion.cc)
    # These checks need the sanitizer's C++ runtime, which a program linked as C does not get.
    if(CMAKE_CXX_COMPILER_ID MATCHES Clang)
        set_property(SOURCE os/exhaustion.cc PROPERTY COMPILE_OPTIONS -fno-sanitize=vptr,function)
    endif()
    target_link_libraries(columbad PRIVATE columba_exhaustion)
    target_compile_definitions(columbad PRIVATE COLUMBA_WATCHES_EXHAUSTION)
endif()

columba_unit_test(shell_directory LIBS columba_shell LABELS threads)
columba_unit_test(committer LIBS columba_shell -Wl,--wrap=pthread_cond_timedwait LABELS threads)
columba_unit_test(log_limit LIBS columba_shell LABELS threads)
columba_unit_test(address LIBS columba_shell)
columba_unit_test(cluster_advice LIBS columba_shell)
columba_unit_test(boundaries LIBS columba_config columba_core columba_store)
columba_unit_test(discovery LIBS columba_shell -Wl,--wrap=talk_connect,--wrap=talk_ask,--wrap=usleep
    -Wl,--wrap=connect,--wrap=send,--wrap=recv)
columba_unit_test(buffer LIBS columba_shell)
columba_unit_test(stream_threads LIBS columba_shell LABELS threads)
columba_unit_test(store_shape LIBS columba_shell)
columba_unit_test(pace LIBS columba_shell)
columba_unit_test(passport LIBS columba_shell)
columba_unit_test(memory_watch LIBS columba_shell)
columba_unit_test(hot_keys LIBS columba_shell)
columba_unit_test(local_formats LIBS columba_shell)
columba_unit_test(shell_parts LIBS columba_shell)
columba_unit_test(runner LIBS columba_shell)
columba_unit_test(sandbox LIBS columba_shell -Wl,--wrap=syscall)
columba_unit_test(manifest LIBS columba_shell)
set(stepped shell_cluster.c shell_sealed.c stepped_cluster.c test_stepped_changes.c
    test_stepped_clients.c test_stepped_disks.c
    test_stepped_jobs.c test_stepped_joins.c test_stepped_neighbours.c test_stepped_proposals.c
    test_stepped_reports.c test_stepped_greetings.c test_stepped_copies.c test_stepped_peers.c)
columba_unit_sources(stepped ${stepped})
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
        -Wl,--wrap=json_copy,--wrap=json_dumps,--wrap=json_pack,--wrap=storage_open_external
        -Wl,--wrap=engine_rocksdb_open,--wrap=ring_record_make,--wrap=storage_open_to_fill
        -Wl,--wrap=destination_read
        SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/support/call_faults.c
                ${CMAKE_SOURCE_DIR}/tests/unit/node/shell/backup/backup_stores.c
                ${CMAKE_SOURCE_DIR}/tests/unit/node/shell/backup/test_backup_restore.c
                ${CMAKE_SOURCE_DIR}/tests/unit/node/shell/backup/test_backup_memory.c
                ${CMAKE_SOURCE_DIR}/tests/unit/node/shell/backup/test_backup_retention.c
                ${CMAKE_SOURCE_DIR}/tests/unit/node/shell/backup/test_backup_sets.c
                ${CMAKE_SOURCE_DIR}/tests/unit/node/shell/backup/test_backup_shares.c
                ${CMAKE_SOURCE_DIR}/tests/unit/node/shell/backup/test_restore_reads.c
                ${CMAKE_SOURCE_DIR}/tests/unit/node/shell/backup/test_backup_snapshots.c)
    # What tests/unit/node/shell/held_nodes.c stands in front of.
    set(held_calls core_effect_next core_step nanosleep pthread_create pthread_join recv sleep
        storage_open storage_open_to_fill storage_pressure uv_hrtime)
    list(TRANSFORM held_calls PREPEND -Wl,--wrap=)
    set(held_sources call_faults.c held_nodes.c shell_cluster.c shell_sealed.c
        test_shell_node_fairness.c
        test_shell_node_audit.c test_shell_node_connections.c test_shell_node_passports.c
        test_shell_node_peers.c test_shell_node_pushes.c test_shell_node_streams.c
        test_shell_node_tasks.c test_shell_node_turns.c test_shell_node_disk.c
        test_shell_node_crowd.c)
    columba_unit_sources(held_sources ${held_sources})
    columba_unit_test(shell_node LIBS columba_shell ${COLUMBA_FAULTY_CALLS} ${held_calls}
        -Wl,--wrap=curl_easy_setopt,--wrap=pclose,--wrap=sodium_memzero
        SOURCES ${held_sources})
endif()
foreach(noun backup cluster_advice committer journal manifest sandbox shell_config shell_directory
        shell_node shell_parts stepped)
    if(TARGET test_${noun})
        target_sources(test_${noun} PRIVATE ${CMAKE_SOURCE_DIR}/tests/unit/support/leftovers.c)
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
        SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/support/shell_cluster.c
                ${CMAKE_SOURCE_DIR}/tests/unit/support/shell_sealed.c)
endforeach()
# The same with identities: nothing that holds for frames may depend on how they travel.
if(COLUMBA_TESTS)
    target_sources(test_shell_trust PRIVATE
        ${CMAKE_SOURCE_DIR}/tests/unit/node/shell/net/test_shell_trust_rights.c)
    target_compile_definitions(test_shell_trust PRIVATE
        SECURITY_PAGE="${CMAKE_SOURCE_DIR}/docs/reference/security.md")
    foreach(noun hostile cluster limits)
        add_test(NAME shell_${noun}_sealed COMMAND test_shell_${noun})
        set_tests_properties(shell_${noun}_sealed PROPERTIES LABELS "threads"
            ENVIRONMENT COLUMBA_TEST_SEALED=1)
        set_tests_properties(shell_${noun} shell_${noun}_sealed PROPERTIES COST 5)
    endforeach()
    # And with I/O threads, which hosts of more than two cores have by default.
    foreach(noun cluster hostile limits peers trust)
        add_test(NAME shell_${noun}_threads COMMAND test_shell_${noun})
        set_tests_properties(shell_${noun}_threads PROPERTIES LABELS "threads" COST 5
            ENVIRONMENT COLUMBA_TEST_IO_THREADS=1)
    endforeach()
    set_property(TEST shell_cluster_threads shell_limits_threads APPEND PROPERTY
        ENVIRONMENT COLUMBA_TEST_SEALED=1)
endif()
