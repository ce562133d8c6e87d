if(NOT TARGET columba_core)
    return()
endif()

columba_library(columba_stage
    SOURCES stage.c stage_play.c
    LIBS columba_sim_parts columba_core columba_store columba_proto columba_ring columba_base)
columba_program(columba-golden
    SOURCES abuse.c main.c rows.c scene.c
    LIBS columba_stage)
columba_unit_test(request_bounds LIBS columba_stage
    SOURCES ${CMAKE_SOURCE_DIR}/tests/unit/node/core/request/test_request_bounds_memory.c
            ${CMAKE_SOURCE_DIR}/tests/unit/node/core/request/test_request_bounds_pushes.c)
columba_unit_test(inbox_import LIBS columba_stage)
columba_unit_test(signals LIBS columba_stage)
columba_unit_test(any_request LIBS columba_stage)
columba_unit_test(channels LIBS columba_stage)
file(GLOB parts CONFIGURE_DEPENDS
    ${CMAKE_SOURCE_DIR}/tests/unit/node/core/*/test_coordinator_*.c)
columba_unit_test(coordinator LIBS columba_stage columba_client_core
    SOURCES mishap.c ${CMAKE_SOURCE_DIR}/tests/unit/node/core/coordinator/coordinator_world.c ${parts})
columba_unit_test(outsiders LIBS columba_stage)
file(GLOB scenes CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/scenes/*.txt)
add_test(NAME golden_counters COMMAND columba-golden --counters ${scenes})
foreach(scene IN LISTS scenes)
    get_filename_component(name ${scene} NAME_WE)
    add_test(NAME golden_${name} COMMAND columba-golden ${scene})
endforeach()

columba_program(columba-mishaps
    SOURCES abuse.c mishap.c rows.c scene.c sweep.c
    LIBS columba_stage)
foreach(name arena_allocate arena_allocate_array arena_allocate_zero arena_copy core_batch_close
        core_create core_step)
    target_link_options(columba-mishaps PRIVATE -Wl,--wrap=${name})
    target_link_options(test_coordinator PRIVATE -Wl,--wrap=${name})
endforeach()
foreach(name arena_reset mail_answer read_start read_start_batched write_start)
    target_link_options(test_coordinator PRIVATE -Wl,--wrap=${name})
endforeach()
target_link_options(columba-mishaps PRIVATE -Wl,--wrap=stage_ask -Wl,--wrap=stage_destroy)
# To fork takes long with a sanitizer's memory.
if(COLUMBA_SANITIZE)
    set(some --every 40)
endif()
# Who is back before anybody saw to the removal has nothing unread of before: time decides there.
list(FILTER scenes EXCLUDE REGEX channel_return)
add_test(NAME golden_mishaps COMMAND columba-mishaps ${some} ${scenes})
