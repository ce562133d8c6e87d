columba_library(columba_mls
    FOLDERS . crypto group tree wire
    LIBS columba_base PkgConfig::SODIUM)
if(COLUMBA_CLIENT_ONLY)
    return()
endif()

set(checker vectors.c vectors_crypto.c vectors_message.c vectors_passive.c vectors_tree.c)
list(TRANSFORM checker PREPEND ${PROJECT_SOURCE_DIR}/tests/mls/)
columba_program(columba-mls-vectors SOURCES ${checker} LIBS columba_mls PkgConfig::JANSSON)
columba_program(columba-mls-peer SOURCES ${PROJECT_SOURCE_DIR}/tests/mls/peer.c
    LIBS columba_mls PkgConfig::JANSSON)

set(COLUMBA_SHARED ${CMAKE_SOURCE_DIR}/../shared)
if(COLUMBA_TESTS)
    add_test(NAME mls_vectors
        COMMAND ${CMAKE_SOURCE_DIR}/tests/mls/vectors $<TARGET_FILE:columba-mls-vectors>
                ${COLUMBA_SHARED}/vectors ${CMAKE_SOURCE_DIR}/docs/internals/testing.md)
    set_tests_properties(mls_vectors PROPERTIES SKIP_RETURN_CODE 77)
    # LeakSanitizer needs nothing of a program but to be loaded first.
    find_library(LEAK_SANITIZER liblsan.so.0)
    if(LEAK_SANITIZER AND NOT COLUMBA_SANITIZE)
        set(leaks_found ENVIRONMENT COLUMBA_PRELOAD=${LEAK_SANITIZER})
    endif()
    add_executable(mls_vectors_faulty ${checker} ${CMAKE_SOURCE_DIR}/tests/mls/faulty.c)
    target_link_libraries(mls_vectors_faulty PRIVATE columba_options columba_mls PkgConfig::JANSSON)
    target_compile_options(mls_vectors_faulty PRIVATE -O0 -include tests/mls/faulty.h)
    foreach(part keys messages trees clients files)
        add_test(NAME mls_vectors_damaged_${part}
            COMMAND ${CMAKE_SOURCE_DIR}/tests/mls/vectors_damaged $<TARGET_FILE:columba-mls-vectors>
                    $<TARGET_FILE:mls_vectors_faulty> ${COLUMBA_SHARED}/vectors ${part})
        set_tests_properties(mls_vectors_damaged_${part} PROPERTIES SKIP_RETURN_CODE 77
            ${leaks_found})
    endforeach()
    if(NOT COLUMBA_SANITIZE)
        add_test(NAME mls_header
            COMMAND ${CMAKE_SOURCE_DIR}/tests/mls/header ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}
                    $<TARGET_FILE:columba_mls> $<TARGET_FILE:columba_base>)
        set_tests_properties(mls_header PROPERTIES SKIP_RETURN_CODE 77)
    endif()
    add_test(NAME mls_peer
        COMMAND ${CMAKE_SOURCE_DIR}/tests/mls/peer $<TARGET_FILE:columba-mls-peer>)
    if(leaks_found)
        set_tests_properties(mls_peer PROPERTIES ${leaks_found})
    endif()
    add_test(NAME mls_interop
        COMMAND ${CMAKE_SOURCE_DIR}/tests/mls/interop $<TARGET_FILE:columba-mls-peer>
                ${COLUMBA_SHARED}/peers ${CMAKE_BINARY_DIR}/peers)
    # The first run builds OpenMLS and mls-rs, which takes minutes.
    set_tests_properties(mls_interop PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 3600 LABELS slow
        RESOURCE_LOCK peers)
endif()

set(MLS_WORLD ${CMAKE_SOURCE_DIR}/tests/unit/client/mls/mls_world.c)
columba_unit_test(mls_group LIBS columba_mls SOURCES ${MLS_WORLD})
columba_unit_test(mls_storage LIBS columba_mls
    SOURCES ${MLS_WORLD} ${CMAKE_SOURCE_DIR}/tests/unit/client/mls/test_mls_storage_damage.c
            ${CMAKE_SOURCE_DIR}/tests/unit/client/mls/test_mls_storage_wiping.c)
if(COLUMBA_TESTS)
    foreach(name arena_allocate arena_allocate_zero arena_allocate_array arena_copy
            mls_write_bytes mls_write_vector sodium_memzero crypto_scalarmult crypto_scalarmult_base
            crypto_auth_hmacsha256_init mls_expand mls_extract mls_derive_secret
            mls_expand_with_label mls_derive_tree_secret mls_secret_take_copy mls_secret_give)
        target_link_options(test_mls_storage PRIVATE -Wl,--wrap=${name})
    endforeach()
endif()
columba_unit_test(mls_records LIBS columba_mls SOURCES ${MLS_WORLD})
columba_unit_test(mls_crash LIBS columba_mls SOURCES ${MLS_WORLD})
columba_unit_test(mls_reads LIBS columba_mls SOURCES ${MLS_WORLD})
columba_unit_test(mls_misuse LIBS columba_mls
    SOURCES ${MLS_WORLD} ${CMAKE_SOURCE_DIR}/tests/unit/client/mls/test_mls_misuse_limits.c)
columba_unit_test(mls_random LIBS columba_mls SOURCES ${MLS_WORLD})
if(COLUMBA_TESTS)
    add_test(NAME mls_random_long COMMAND test_mls_random)
    set_tests_properties(mls_random_long PROPERTIES LABELS slow TIMEOUT 3600
        ENVIRONMENT "COLUMBA_MLS_RANDOM=200 3000 1")
endif()
columba_unit_test(mls_attacks LIBS columba_mls SOURCES ${MLS_WORLD})
columba_unit_test(mls_views LIBS columba_mls
    SOURCES ${MLS_WORLD} ${CMAKE_SOURCE_DIR}/tests/unit/client/mls/test_mls_views_proposals.c
            ${CMAKE_SOURCE_DIR}/tests/unit/client/mls/test_mls_views_members.c
            ${CMAKE_SOURCE_DIR}/tests/unit/client/mls/test_mls_views_large.c
            ${CMAKE_SOURCE_DIR}/tests/unit/client/mls/test_mls_views_trees.c)
columba_unit_test(mls_rules LIBS columba_mls
    SOURCES ${MLS_WORLD} ${CMAKE_SOURCE_DIR}/tests/unit/client/mls/test_mls_rules_forms.c
            ${CMAKE_SOURCE_DIR}/tests/unit/client/mls/test_mls_rules_edges.c
            ${CMAKE_SOURCE_DIR}/tests/unit/client/mls/test_mls_rules_lists.c)
columba_unit_test(mls_rules_join LIBS columba_mls SOURCES ${MLS_WORLD})

# Under valgrind, which cannot run what is built with sanitizers.
find_program(VALGRIND valgrind)
find_path(VALGRIND_HEADERS valgrind/memcheck.h)
if(COLUMBA_TESTS AND NOT COLUMBA_SANITIZE)
    add_executable(test_mls_constant_time
        ${CMAKE_SOURCE_DIR}/tests/unit/client/mls/test_mls_constant_time.c)
    target_link_libraries(test_mls_constant_time PRIVATE columba_options columba_mls
        PkgConfig::CMOCKA)
    target_link_options(test_mls_constant_time PRIVATE
        -Wl,--wrap=mls_suite_find,--wrap=mls_secret_equal)
    if(VALGRIND_HEADERS)
        target_compile_definitions(test_mls_constant_time PRIVATE HAVE_VALGRIND=1)
    endif()
    set(MEMCHECK ${VALGRIND} --quiet --error-exitcode=9
        --suppressions=${CMAKE_SOURCE_DIR}/tests/mls/valgrind.supp)
    if(NOT VALGRIND)
        set(MEMCHECK)
    endif()
    add_test(NAME mls_constant_time COMMAND ${MEMCHECK} $<TARGET_FILE:test_mls_constant_time>)
    set_tests_properties(mls_constant_time PROPERTIES SKIP_RETURN_CODE 77)
    if(VALGRIND)
        add_test(NAME mls_memcheck
            COMMAND ${MEMCHECK} --leak-check=full $<TARGET_FILE:test_mls_group>)
        set_tests_properties(mls_memcheck PROPERTIES LABELS slow TIMEOUT 1800)
    endif()
endif()

columba_fuzz_target(mls_decode LIBS columba_mls)
columba_fuzz_target(mls_records LIBS columba_mls)
columba_fuzz_target(mls_process LIBS columba_mls)
columba_unit_test(hpke LIBS columba_mls)
columba_unit_test(mls_codec LIBS columba_mls
    -Wl,--wrap=sodium_malloc,--wrap=sodium_free,--wrap=pthread_mutex_lock,--wrap=pthread_mutex_unlock)
