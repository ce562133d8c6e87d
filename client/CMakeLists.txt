# The public header and the error table it needs, as users find them after installation.
configure_file(${PROJECT_SOURCE_DIR}/base/error_table.h
    ${PROJECT_BINARY_DIR}/include/columba_error_table.h COPYONLY)
add_library(columba_api INTERFACE)
target_include_directories(columba_api INTERFACE
    ${CMAKE_CURRENT_SOURCE_DIR}/include ${PROJECT_BINARY_DIR}/include)
add_subdirectory(mls)

add_subdirectory(core)

set(library_parts columba_client_core columba_mls columba_trust columba_proto columba_ring
    columba_base PkgConfig::SODIUM PkgConfig::CARES
    PkgConfig::SQLITE PkgConfig::CURL ${WSLAY_LIBRARY})

# For unit tests, which reach what the library does not export.
columba_library(columba_client
    FOLDERS calls calls/login calls/references calls/tables database files runtime
        secure secure/attachments secure/device_lists secure/groups secure/messages secure/recovery
        secure/reports secure/resend
        store store/archive store/chat store/lists store/queue store/resend app
        platform/linux platform/native platform/posix tunnel
    LIBS ${library_parts} columba_api)

# libcolumba.so.1 exports what the public headers declare and nothing else.
add_library(libcolumba SHARED $<TARGET_OBJECTS:columba_client>)
add_library(columba::columba ALIAS libcolumba)
target_link_libraries(libcolumba PRIVATE columba_options ${library_parts})
# Under a sanitizer the program brings its runtime.
if(NOT COLUMBA_SANITIZE)
    target_link_options(libcolumba PRIVATE -Wl,--no-undefined)
endif()
target_link_options(libcolumba PRIVATE
    -Wl,--version-script=${CMAKE_CURRENT_SOURCE_DIR}/package/libcolumba.map)
set_target_properties(libcolumba PROPERTIES
    LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/package/libcolumba.map
    OUTPUT_NAME columba EXPORT_NAME columba VERSION ${PROJECT_VERSION} SOVERSION 1)
target_include_directories(libcolumba
    PRIVATE ${PROJECT_SOURCE_DIR}
    PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>
           $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/include>
           $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)

add_subdirectory(bridge)

file(GLOB public_headers CONFIGURE_DEPENDS include/*.h)

# Its manual pages.
if(NOT COLUMBA_CLIENT_ONLY)
    include(${PROJECT_SOURCE_DIR}/packaging/cmake/library-manual.cmake)
    columba_library_manual(library_manual docs/reference/library library)
endif()

# What users of the library get: headers, pkg-config file, CMake package.
include(CMakePackageConfigHelpers)
# The files find the library from where they lie, so the whole tree may be moved.
file(RELATIVE_PATH columba_prefix_from_pc
    /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
configure_file(package/columba.pc.in ${CMAKE_CURRENT_BINARY_DIR}/columba.pc @ONLY)
write_basic_package_version_file(${CMAKE_CURRENT_BINARY_DIR}/columba-config-version.cmake
    COMPATIBILITY SameMajorVersion)
install(TARGETS libcolumba EXPORT columba
    LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT library)
install(FILES ${public_headers} ${PROJECT_BINARY_DIR}/include/columba_error_table.h
    DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT library)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/columba.pc
    DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT library)
install(EXPORT columba NAMESPACE columba:: FILE columba-config.cmake
    DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/columba COMPONENT library)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/columba-config-version.cmake
    DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/columba COMPONENT library)

if(COLUMBA_CLIENT_ONLY)
    return()
endif()

# Against the shared library itself; the node it talks to is made of the codec.
foreach(noun messages members envelope history futures nodes arguments records rows session call_time)
    columba_unit_test(library_${noun} LIBS libcolumba columba_proto PkgConfig::UV PkgConfig::CARES
        LABELS threads)
endforeach()
if(COLUMBA_TESTS)
    target_sources(test_library_arguments PRIVATE
        ${CMAKE_SOURCE_DIR}/tests/unit/client/calls/test_library_requests.c)
endif()
columba_unit_test(library_entrance LIBS libcolumba columba_proto PkgConfig::UV PkgConfig::CARES)
if(COLUMBA_TESTS)
    set(entrance_cases ${CMAKE_SOURCE_DIR}/tests/unit/client/calls/entrance_cases)
    add_custom_command(OUTPUT entrance_cases.h DEPENDS ${entrance_cases} ${public_headers}
        COMMAND ${entrance_cases} entrance_cases.h ${public_headers})
    target_sources(test_library_entrance PRIVATE entrance_cases.h)
    target_include_directories(test_library_entrance PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
endif()
# These stand between the library's files, or between it and the system.
columba_unit_test(library_calls LIBS columba_client LABELS threads
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/client/calls/test_library_guard.c
            ${CMAKE_SOURCE_DIR}/tests/unit/client/calls/test_library_inside.c)
columba_unit_test(library_sockets LIBS columba_client LABELS threads)
if(COLUMBA_TESTS)
    target_link_options(test_library_calls PRIVATE
        -Wl,--wrap=client_submit,--wrap=client_received,--wrap=library_monotonic_ms,--wrap=seen_rest
        -Wl,--wrap=arena_allocate,--wrap=arena_allocate_zero,--wrap=arena_allocate_array
        -Wl,--wrap=sodium_memzero,--wrap=mmap,--wrap=madvise)
    target_link_options(test_library_sockets PRIVATE
        -Wl,--wrap=client_create,--wrap=resolver_ask,--wrap=send,--wrap=recv,--wrap=calloc,--wrap=strdup
        -Wl,--wrap=sodium_init,--wrap=sodium_malloc,--wrap=free)
endif()
columba_unit_test(http LIBS columba_client LABELS threads)
columba_unit_test(library_identity LIBS libcolumba columba_trust)
columba_unit_test(library_jwt LIBS columba_client -Wl,--wrap=library_wall_ms)
if(COLUMBA_TESTS)
    target_link_options(test_http PRIVATE -Wl,--wrap=curl_easy_setopt,--wrap=curl_multi_info_read)
    foreach(noun messages members envelope history futures nodes rows session calls)
        target_sources(test_library_${noun} PRIVATE ${CMAKE_SOURCE_DIR}/tests/unit/support/leftovers.c
            ${CMAKE_SOURCE_DIR}/tests/unit/client/support/library_leftovers.c)
    endforeach()
    target_sources(test_http PRIVATE ${CMAKE_SOURCE_DIR}/tests/unit/support/leftovers.c)
endif()
if(TARGET columba_shell)
    columba_unit_test(library_sealed LIBS libcolumba columba_shell LABELS threads
        SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/support/shell_cluster.c
                ${CMAKE_SOURCE_DIR}/tests/unit/support/shell_sealed.c)
endif()
columba_unit_test(store LIBS libcolumba columba_proto PkgConfig::SQLITE LABELS threads)
columba_unit_test(store_file LIBS libcolumba columba_proto PkgConfig::SQLITE LABELS threads)
columba_unit_test(store_bindings LIBS libcolumba columba_proto PkgConfig::SQLITE LABELS threads)
columba_unit_test(store_news LIBS libcolumba columba_proto PkgConfig::SQLITE LABELS threads)
columba_unit_test(store_channels LIBS libcolumba columba_proto PkgConfig::SQLITE LABELS threads)
columba_unit_test(store_crash LIBS libcolumba columba_proto PkgConfig::SQLITE LABELS threads)
columba_unit_test(store_secure LIBS libcolumba columba_proto PkgConfig::SQLITE LABELS threads)
foreach(noun secrecy authorship keeping failed)
    columba_unit_test(${noun} LIBS libcolumba columba_proto PkgConfig::SQLITE LABELS threads)
endforeach()
columba_unit_test(secure_file LIBS columba_client ${COLUMBA_FAULTY_CALLS} LABELS threads
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/support/call_faults.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/secure/test_secure_file_faults.c)
if(COLUMBA_TESTS)
    add_test(NAME store_crash_all COMMAND test_store_crash all)
    set_tests_properties(store_crash_all PROPERTIES LABELS "slow;threads")
    add_test(NAME store_secure_all COMMAND test_store_secure all)
    set_tests_properties(store_secure_all PROPERTIES LABELS "slow;threads")
endif()
columba_unit_test(any_answer LIBS libcolumba columba_proto LABELS threads)
columba_unit_test(store_threads LIBS columba_client LABELS threads)
columba_unit_test(store_windows LIBS columba_client LABELS threads)
columba_unit_test(archive LIBS columba_client LABELS threads)
columba_unit_test(host LIBS columba_client LABELS threads)
columba_unit_test(held_files LIBS columba_client LABELS threads)
columba_unit_test(words LIBS columba_client)
columba_unit_test(seen LIBS columba_client)
columba_unit_test(vault LIBS columba_client ${COLUMBA_FAULTY_CALLS}
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/support/call_faults.c)
columba_unit_test(rollback LIBS columba_client)
columba_unit_test(setback LIBS columba_client)
columba_unit_test(places LIBS columba_client)
columba_unit_test(store_changes LIBS columba_client
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/client/store/test_store_rows.c)
# The chat's objects, as its libraries would bring the shared libcolumba with them.
columba_unit_test(store_timed LIBS columba_client PkgConfig::NCURSES ${UNISTRING_LIBRARY}
    SOURCES $<TARGET_OBJECTS:columba_chat> $<TARGET_OBJECTS:columba_screen>
        ${CMAKE_SOURCE_DIR}/tests/unit/client/store/store_ground.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/store/test_store_timed_chat.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/store/test_store_timed_costs.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/store/test_store_timed_news.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/store/test_store_timed_calls.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/store/test_store_timed_lists.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/store/test_store_timed_limits.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/store/test_store_timed_secrets.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/store/test_store_timed_disk.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/store/test_store_timed_meanwhile.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/store/test_store_timed_order.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/store/test_store_timed_client.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/store/test_store_timed_keys.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/store/test_store_timed_trouble.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/store/test_store_timed_transfers.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/store/test_store_timed_recovery.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/store/test_store_timed_archive.c)
if(COLUMBA_TESTS)
    foreach(name clock_gettime connect malloc calloc realloc strdup arena_allocate arena_copy
            future_create sqlite3_step strndup asprintf free sodium_malloc sodium_free
            socket_buffer_take arena_reset arena_allocate_array client_submit socket epoll_ctl)
        target_link_options(test_store_timed PRIVATE -Wl,--wrap=${name})
    endforeach()
    foreach(name sodium_memzero crypto_sign_seed_keypair crypto_sign_ed25519_sk_to_curve25519
            crypto_kdf_derive_from_key archive_file_keys recovery_key_to_text file_block_open
            file_block_seal) # test_store_timed_secrets.c
        target_link_options(test_store_timed PRIVATE -Wl,--wrap=${name})
    endforeach()
endif()
columba_unit_test(roster LIBS columba_client)
columba_unit_test(secure LIBS columba_client
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/client/secure/test_secure_rosters.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/secure/test_secure_acts.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/secure/test_secure_apart.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/secure/test_secure_audience.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/secure/test_secure_commits.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/secure/test_secure_joins.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/secure/test_secure_keeping.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/secure/test_secure_lies.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/secure/test_secure_moves.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/secure/test_secure_questions.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/secure/test_secure_tables.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/secure/test_secure_turns.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/secure/test_secure_withheld.c)
columba_unit_test(secure_calls LIBS columba_client LABELS threads
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/client/secure/test_secure_calls_people.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/secure/test_secure_calls_pages.c)
columba_unit_test(secure_mishaps LIBS columba_client LABELS threads
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/client/secure/test_secure_mishaps_calls.c
        ${CMAKE_SOURCE_DIR}/tests/unit/client/secure/mishap.c)
if(COLUMBA_TESTS)
    foreach(name malloc calloc realloc free strdup asprintf future_create
            arena_allocate arena_allocate_zero arena_allocate_array arena_copy arena_clear
            sqlite3_step database_begin database_make_sure device_do device_answer
            known_is_fresh file_last_resort mls_outgoing_init)
        target_link_options(test_secure_mishaps PRIVATE -Wl,--wrap=${name})
    endforeach()
endif()
columba_unit_test(secure_crowd LIBS columba_client)
columba_unit_test(secure_random LIBS columba_client)
columba_unit_test(store_retry SOURCES store/queue/retry.c LIBS columba_client)
columba_unit_test(alarm SOURCES runtime/alarm.c LIBS columba_client)
columba_fuzz_target(archive_entry LIBS columba_client)
columba_fuzz_target(file_key LIBS columba_client)
columba_fuzz_target(attachment LIBS columba_client)
columba_fuzz_target(client LIBS columba_client)
columba_fuzz_target(parts LIBS columba_client)
columba_fuzz_target(roster LIBS columba_client)
if(COLUMBA_TESTS AND NOT COLUMBA_SANITIZE)
    add_test(NAME package COMMAND ${CMAKE_SOURCE_DIR}/tests/package/consumer ${CMAKE_BINARY_DIR})
endif()
