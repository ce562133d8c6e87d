# The programs of the command line, on top of the shared library as any other program.
columba_library(columba_tool
    SOURCES tool.c tool_manual.c tool_message.c tool_option.c printable.c progress.c flight.c folder.c clients.c name_index.c byte_source.c line_reader.c
            chat_reading.c chat_log.c chat_jsonl.c chat_irc.c chat_slack.c chat_telegram.c
            chat_whatsapp.c chat_names.c json_walk.c chat_alignment.c chat_places.c chat_options.c envelope.c
    LIBS libcolumba columba_base PkgConfig::POPT PkgConfig::JANSSON PkgConfig::ZLIB PkgConfig::XXHASH)

add_executable(columba_cli columba.c command_output.c conversation_command.c edit_command.c export_command.c history_command.c
    cas_command.c contacts_command.c devices_command.c enrol_command.c import_command.c live_devices.c live_import.c inbox_command.c listen_command.c mark_read_command.c members_command.c ping_command.c search_command.c send_command.c set_command.c typing_command.c push_token_command.c qr_code.c row_command.c row_given.c row_output.c secure_command.c secure_device.c secure_change.c secure_file.c secure_person.c verify_command.c inbox_set_command.c receipts_command.c)
set_target_properties(columba_cli PROPERTIES OUTPUT_NAME columba)
columba_optimisation_choose(columba_cli)
target_link_libraries(columba_cli PRIVATE columba_options columba_tool PkgConfig::SMARTCOLS PkgConfig::QRENCODE)

# The terminal chat.
target_sources(columba_cli PRIVATE archive_command.c chat_command.c seal_command.c store_path.c store_secret.c)
target_link_libraries(columba_cli PRIVATE columba_chat PkgConfig::SODIUM)

columba_program(columbactl
    SOURCES columbactl.c columbactl_data_keys.c columbactl_each.c columbactl_identities.c columbactl_info.c columbactl_keys.c columbactl_keyspace.c columbactl_metrics.c columbactl_rotate.c columbactl_tables.c columbactl_tasks.c columbactl_topology.c identity_file.c
    LIBS columba_tool columba_trust PkgConfig::SMARTCOLS)

columba_unit_test(chat_log LIBS columba_tool
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/test_chat_log_bytes.c ${CMAKE_SOURCE_DIR}/tests/unit/leftovers.c)
columba_unit_test(chat_places LIBS columba_tool SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/leftovers.c)
columba_unit_test(printable SOURCES qr_code.c
    LIBS columba_tool PkgConfig::QRENCODE -Wl,--wrap=clock_gettime)
columba_unit_test(chat_formats LIBS columba_tool ${COLUMBA_FAULTY_CALLS} -Wl,--wrap=reallocarray
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/call_faults.c
            ${CMAKE_SOURCE_DIR}/tests/unit/test_chat_irc.c
            ${CMAKE_SOURCE_DIR}/tests/unit/test_chat_made.c ${CMAKE_SOURCE_DIR}/tests/unit/leftovers.c)
columba_fuzz_target(chat_log LIBS columba_tool)
# It runs the programs, and has their commands in itself too (tests/unit/commands_inside.h).
set(stood_in_for main time nanosleep isatty getpass reallocarray strdup strndup access
    fclose gethostname poll columba_dispatch
    columba_admin columba_options_set_timeout_ms columba_archive_status_get
    columba_secure_next_notice terminal_open terminal_close terminal_show terminal_read chat_now_ms)
list(TRANSFORM stood_in_for PREPEND -Wl,--wrap=)
set(program_tests call_faults.c commands_inside.c test_programs_admin.c test_programs_chat.c
    test_programs_ctl.c test_programs_device.c test_programs_live.c test_programs_logs.c
    test_programs_mishaps.c test_programs_pages.c test_programs_words.c test_programs_kept.c
    leftovers.c)
list(TRANSFORM program_tests PREPEND ${CMAKE_SOURCE_DIR}/tests/unit/)
columba_unit_test(programs LABELS threads
    SOURCES ${program_tests} $<TARGET_OBJECTS:columbactl>
            $<FILTER:$<TARGET_OBJECTS:columba_cli>,EXCLUDE,/columba[.]c[.]o>
    LIBS columba_tool columba_chat columba_proto columba_trust PkgConfig::SMARTCOLS
         PkgConfig::SQLITE PkgConfig::QRENCODE ${COLUMBA_FAULTY_CALLS} ${stood_in_for})
if(COLUMBA_TESTS)
    add_dependencies(test_programs columba_cli columbactl)
    target_sources(test_programs PRIVATE ${CMAKE_SOURCE_DIR}/tests/unit/test_programs_reading.c
        ${CMAKE_SOURCE_DIR}/tests/unit/test_programs_parts.c)
    set_tests_properties(programs PROPERTIES COST 30
        ENVIRONMENT "COLUMBA_PROGRAM=$<TARGET_FILE:columba_cli>;COLUMBA_BUILD_DIR=${CMAKE_BINARY_DIR};COLUMBA_TRANSCRIPTS=${CMAKE_SOURCE_DIR}/tests/transcripts")
endif()
