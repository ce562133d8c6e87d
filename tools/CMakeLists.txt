add_subdirectory(screen)
add_subdirectory(chat)

# The programs of the command line, on top of the shared library as any other program.
columba_library(columba_tool
    FOLDERS common dates import import/alignment import/irc import/table
    SOURCES ${CMAKE_CURRENT_BINARY_DIR}/locale_table.c
    LIBS columba_command_line PkgConfig::JANSSON PkgConfig::ZLIB PkgConfig::XXHASH
         PkgConfig::SQLITE ${CMAKE_DL_LIBS})

pkg_check_modules(ARCHIVE REQUIRED IMPORTED_TARGET libarchive)
target_link_libraries(columba_tool PUBLIC PkgConfig::ARCHIVE)

# ICU is not linked into the programs, and only supplies a table. Its generator is built without
# sanitizers.
pkg_check_modules(ICU REQUIRED IMPORTED_TARGET icu-i18n icu-uc)
add_executable(locale_generator dates/generator/main.c)
target_include_directories(locale_generator PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(locale_generator PRIVATE PkgConfig::ICU ${UNISTRING_LIBRARY})
set_target_properties(locale_generator PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
add_custom_command(OUTPUT locale_table.c COMMAND locale_generator > locale_table.c
    DEPENDS locale_generator)

columba_sources(commands columba columba/conversations columba/data columba/devices
    columba/encryption columba/import_export columba/messages columba/shell)
add_executable(columba_cli ${commands})
set_target_properties(columba_cli PROPERTIES OUTPUT_NAME columba)
columba_optimisation_choose(columba_cli)
target_link_libraries(columba_cli PRIVATE columba_options columba_tool PkgConfig::SMARTCOLS
    PkgConfig::QRENCODE PkgConfig::EDIT)

columba_library(columba_records FOLDERS records LIBS columba_tool columba_proto PkgConfig::SODIUM)
target_link_libraries(columba_cli PRIVATE columba_records)

# The terminal chat.
target_link_libraries(columba_cli PRIVATE columba_chat PkgConfig::SODIUM)

columba_program(columbactl
    FOLDERS columbactl columbactl/init
    LIBS columba_tool columba_metrics columba_ring columba_trust PkgConfig::SMARTCOLS)

columba_unit_test(chat_log LIBS columba_tool
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/tools/import/test_chat_log_bytes.c
        ${CMAKE_SOURCE_DIR}/tests/unit/support/leftovers.c)
columba_unit_test(chat_places LIBS columba_tool SOURCES
    ${CMAKE_SOURCE_DIR}/tests/unit/support/leftovers.c)
columba_unit_test(printable SOURCES columba/encryption/qr_code.c
    LIBS columba_tool PkgConfig::QRENCODE -Wl,--wrap=clock_gettime)
columba_unit_test(chat_formats LIBS columba_tool ${COLUMBA_FAULTY_CALLS} -Wl,--wrap=reallocarray
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/support/call_faults.c
            ${CMAKE_SOURCE_DIR}/tests/unit/tools/import/test_chat_irc.c
            ${CMAKE_SOURCE_DIR}/tests/unit/tools/import/test_chat_made.c
                ${CMAKE_SOURCE_DIR}/tests/unit/support/leftovers.c)
columba_fuzz_target(chat_log LIBS columba_tool)
columba_fuzz_target(timestamp LIBS columba_tool)
columba_unit_test(date_text LIBS columba_tool PkgConfig::ICU)
foreach(noun chat_archives chat_csv chat_exports chat_inventory chat_members chat_parts)
    columba_unit_test(${noun} LIBS columba_tool
        SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/support/leftovers.c)
endforeach()
# It runs the programs, and has their commands in itself too (tests/unit/tools/commands_inside.h).
set(stood_in_for main time nanosleep isatty getpass reallocarray strdup strndup access
    fclose gethostname poll columba_dispatch
    columba_admin columba_options_set_timeout_ms columba_archive_status_get
    columba_secure_next_notice terminal_open terminal_close terminal_show terminal_read chat_now_ms)
list(TRANSFORM stood_in_for PREPEND -Wl,--wrap=)
set(program_tests call_faults.c commands_inside.c test_programs_admin.c test_programs_chat.c
    test_programs_ctl.c test_programs_device.c test_programs_live.c test_programs_logs.c
    test_programs_mishaps.c test_programs_pages.c test_programs_words.c test_programs_kept.c
    leftovers.c)
columba_unit_sources(program_tests ${program_tests})
columba_unit_test(programs LABELS threads
    SOURCES ${program_tests} $<TARGET_OBJECTS:columbactl>
            $<FILTER:$<TARGET_OBJECTS:columba_cli>,EXCLUDE,/columba[.]c[.]o>
    LIBS columba_records columba_tool columba_chat columba_metrics columba_proto columba_ring columba_trust PkgConfig::SMARTCOLS
         PkgConfig::SQLITE PkgConfig::QRENCODE PkgConfig::EDIT ${COLUMBA_FAULTY_CALLS} ${stood_in_for})
if(COLUMBA_TESTS)
    add_dependencies(test_programs columba_cli columbactl)
    target_sources(test_programs PRIVATE
        ${CMAKE_SOURCE_DIR}/tests/unit/tools/test_programs_reading.c
        ${CMAKE_SOURCE_DIR}/tests/unit/tools/test_programs_parts.c)
    set_tests_properties(programs PROPERTIES COST 30
        ENVIRONMENT "COLUMBA_PROGRAM=$<TARGET_FILE:columba_cli>;COLUMBA_BUILD_DIR=${CMAKE_BINARY_DIR};COLUMBA_TRANSCRIPTS=${CMAKE_SOURCE_DIR}/tests/transcripts")
endif()
