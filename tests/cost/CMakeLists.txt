if(NOT TARGET columba_core)
    return()
endif()
find_path(COLUMBA_CALLGRIND_HEADERS valgrind/callgrind.h)
if(NOT COLUMBA_CALLGRIND_HEADERS)
    return()
endif()

columba_program(columba-cost
    SOURCES main.c
    LIBS columba_stage PkgConfig::SODIUM)

# Another compiler, or code that is not optimised, takes another number.
if(CMAKE_C_COMPILER_ID STREQUAL GNU AND NOT COLUMBA_SANITIZE AND NOT CMAKE_BUILD_TYPE STREQUAL Debug)
    add_test(NAME core_cost
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/count $<TARGET_FILE:columba-cost>)
endif()
