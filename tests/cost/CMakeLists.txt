if(NOT TARGET columba_core)
    return()
endif()
include(CheckIncludeFile)
check_include_file(valgrind/callgrind.h COLUMBA_HAS_CALLGRIND)
if(NOT COLUMBA_HAS_CALLGRIND)
    return()
endif()

columba_program(columba-cost
    SOURCES main.c
    LIBS columba_stage PkgConfig::SODIUM)

# Another compiler, or code that is not optimised, takes another number.
if(CMAKE_C_COMPILER_ID STREQUAL GNU AND NOT COLUMBA_SANITIZE AND NOT CMAKE_BUILD_TYPE STREQUAL Debug)
    add_test(NAME core_cost
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/count $<TARGET_FILE:columba-cost>)
    set_tests_properties(core_cost PROPERTIES TIMEOUT 300)
endif()
