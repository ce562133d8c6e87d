# Whole clusters of real processes: label cluster.
if(NOT COLUMBA_ROCKSDB)
    return()
endif()
# `test --twice` has each of them once: with sanitizers (label once), or, these, as released (label
# heavy). They are large, long, or about scripts, and lighter ones go the same ways through the programs:
#   chaos: crash, power_loss, drain     hints: repair, crash     complete: devices, listen
#   real_zulip: import, import_files    script, quickstart, examples: each of the others
#   topology, centres, together, factors: replace, keyspaces     restore: restore_until, backup
#   full_disk: node_errors, and the store's own test of its room     grown: store
set(heavy centres chaos complete examples factors full_disk grown hints quickstart real_zulip restore
    script script_ring together topology)
function(columba_cluster_test name)
    cmake_parse_arguments(ARG "" "SCRIPT;TIMEOUT" "ARGUMENTS;LABELS" ${ARGN})
    if(NOT ARG_SCRIPT)
        set(ARG_SCRIPT ${name})
    endif()
    if(name IN_LIST heavy)
        list(APPEND ARG_LABELS heavy)
    elseif(NOT "heavy" IN_LIST ARG_LABELS)
        list(APPEND ARG_LABELS once)
    endif()
    file(GLOB_RECURSE script ${CMAKE_CURRENT_SOURCE_DIR}/${ARG_SCRIPT})
    add_test(NAME cluster_${name} COMMAND ${script} ${ARG_ARGUMENTS})
    set_tests_properties(cluster_${name} PROPERTIES
        LABELS "cluster;${ARG_LABELS}" SKIP_RETURN_CODE 77 COST 10
        ENVIRONMENT COLUMBA_BUILD_DIR=${CMAKE_BINARY_DIR})
    if(ARG_TIMEOUT)
        set_tests_properties(cluster_${name} PROPERTIES TIMEOUT ${ARG_TIMEOUT})
    endif()
endfunction()

columba_cluster_test(erase)
columba_cluster_test(compare LABELS heavy)
columba_cluster_test(full_export)
columba_cluster_test(change_stream LABELS heavy)
foreach(test script quickstart keyspaces changes cas rows secure retention complete channels members
    inbox receipts listen push import import_files programs bad_input availability administration
    crash drain
        node_errors failed_sync power_loss lost_data store device_files secure_restore)
    columba_cluster_test(${test})
endforeach()
# A program with sanitizers does not bear the library that fakes its clock.
if(NOT COLUMBA_SANITIZE)
    columba_cluster_test(clocks LABELS heavy)
    columba_cluster_test(faults LABELS heavy)
    columba_cluster_test(on_call LABELS slow TIMEOUT 1200)
    columba_cluster_test(ring_troubles LABELS heavy)
    columba_cluster_test(secure_partition LABELS heavy)
    columba_cluster_test(stalled LABELS slow) # nor is its memory a measure
    columba_program(overload SOURCES failures/overload.c LIBS libcolumba)
    columba_cluster_test(memory_limit ARGUMENTS 300 LABELS slow TIMEOUT 2400)
endif()
columba_cluster_test(script_ring)
columba_cluster_test(container LABELS heavy)
columba_cluster_test(formats)
columba_cluster_test(contacts)
columba_cluster_test(residue)
columba_cluster_test(store_elsewhere)
columba_cluster_test(grown)
columba_cluster_test(devices)
columba_cluster_test(trust)
columba_program(call-as SOURCES operations/call_as.c LIBS columba_client)
columba_cluster_test(least_privilege)
columba_cluster_test(audit)
columba_cluster_test(http)
columba_cluster_test(unprivileged)
columba_cluster_test(full_disk)
set_tests_properties(cluster_full_disk PROPERTIES COST 50)
columba_cluster_test(hints)
add_executable(mls_adapter ${CMAKE_SOURCE_DIR}/tests/mls/adapter.c)
target_link_libraries(mls_adapter PRIVATE columba_options columba_client PkgConfig::JANSSON)
columba_cluster_test(openmls LABELS slow TIMEOUT 3600)
set_tests_properties(cluster_openmls PROPERTIES RESOURCE_LOCK peers)
columba_cluster_test(endpoint)
columba_cluster_test(secure_admission)
columba_cluster_test(secure_crowd)
columba_cluster_test(secure_thousand SCRIPT secure_crowd ARGUMENTS 1100 50 LABELS slow TIMEOUT 1800)
columba_cluster_test(real_zulip SCRIPT real_file ARGUMENTS ncar-zulip)
columba_cluster_test(real_threads SCRIPT real_file ARGUMENTS irc-threads LABELS slow TIMEOUT 1800)
columba_cluster_test(real_channels SCRIPT real_file ARGUMENTS irc-channels LABELS slow TIMEOUT 1800)
columba_cluster_test(live SCRIPT real_live ARGUMENTS ncar-zulip 1500 --rate 400)
columba_cluster_test(live_zulip SCRIPT real_live ARGUMENTS ncar-zulip LABELS slow)
columba_cluster_test(live_threads SCRIPT real_live ARGUMENTS irc-threads LABELS slow TIMEOUT 1800)
# All of its 18,659 users would be told of four billion messages: so its start for all, and all of it for some.
columba_cluster_test(live_channels SCRIPT real_live ARGUMENTS irc-channels 2000 LABELS slow TIMEOUT
    1800)
columba_cluster_test(live_channels_whole SCRIPT real_live ARGUMENTS irc-channels 236313 --devices 10
    LABELS slow TIMEOUT 3600)
columba_cluster_test(console LABELS heavy)
columba_cluster_test(console_faults SCRIPT console ARGUMENTS faults LABELS heavy slow)
columba_cluster_test(web_chat LABELS heavy)
set_tests_properties(cluster_web_chat PROPERTIES FIXTURES_REQUIRED web)
columba_cluster_test(periodic_sync)
columba_cluster_test(repair)
columba_cluster_test(together)
columba_cluster_test(large_ring LABELS slow)
columba_cluster_test(verify)
columba_cluster_test(backup)
columba_cluster_test(rot)
columba_cluster_test(rot_noticed LABELS slow)
columba_cluster_test(rebuild)
columba_cluster_test(restore)
columba_cluster_test(restore_until)
columba_cluster_test(at_rest)
columba_cluster_test(topology)
columba_cluster_test(replace)
columba_cluster_test(health LABELS heavy)
columba_cluster_test(lost_node LABELS slow)
columba_cluster_test(chaos_ring SCRIPT chaos ARGUMENTS --changes 30 LABELS slow TIMEOUT 3000)
columba_cluster_test(journey ARGUMENTS ncar-zulip irc-threads irc-channels LABELS slow TIMEOUT 3600)
columba_cluster_test(factors)
add_executable(steady_client ring/steady_client.c)
target_link_libraries(steady_client PRIVATE columba_options libcolumba)
columba_cluster_test(addresses)
columba_cluster_test(addresses_long SCRIPT addresses ARGUMENTS --long LABELS slow)
columba_cluster_test(addresses_old_client SCRIPT addresses ARGUMENTS 3381cf42 LABELS slow TIMEOUT 1200)
columba_cluster_test(init LABELS heavy)
columba_cluster_test(centres)
columba_cluster_test(distance LABELS slow)
columba_cluster_test(tasks)
columba_cluster_test(reload)
columba_cluster_test(doctor LABELS heavy) # faketime preloads a library
columba_cluster_test(backup_list)
columba_cluster_test(examples)
columba_cluster_test(chat)
columba_cluster_test(five_devices)
columba_cluster_test(chaos ARGUMENTS --seed 1 --minutes 0.4)
# The longest first: they are done when the others are.
set_tests_properties(cluster_chaos cluster_hints cluster_backup cluster_rot cluster_restore cluster_push
                     cluster_topology cluster_tasks cluster_together cluster_replace cluster_centres
                     cluster_script_ring
    PROPERTIES COST 60)
# The judge is judged: what power loss takes from a cluster that does not sync is seen.
if(NOT COLUMBA_SANITIZE)
    columba_cluster_test(chaos_judge SCRIPT chaos
        ARGUMENTS --minutes 0.1 --faults blackout --config "commit_sync: periodic" --finds lost
        LABELS heavy)
endif()
