# Style and structure as tests: label tidy.
foreach(check includes format gates line-endings offered shell words wording long-functions)
    add_test(NAME tidy_${check} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${check})
    set_tests_properties(tidy_${check} PROPERTIES LABELS tidy SKIP_RETURN_CODE 77)
endforeach()
add_test(NAME tidy_bugs
    COMMAND ${CMAKE_SOURCE_DIR}/tests/sim/check_bugs.sh applies ${CMAKE_SOURCE_DIR})
add_test(NAME tidy_lint COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lint ${CMAKE_BINARY_DIR})
set_tests_properties(tidy_bugs tidy_lint PROPERTIES LABELS tidy TIMEOUT 3000 SKIP_RETURN_CODE 77)
columba_tests_compute(tidy_shell tidy_format)
# It starts first, but does not keep the simulator waiting until the end of the run.
set_tests_properties(tidy_lint PROPERTIES COST 200)
# Other layouts are for packages, which are installed before they run.
if(CMAKE_INSTALL_LIBDIR STREQUAL lib AND NOT CMAKE_SKIP_INSTALL_RPATH)
    add_test(NAME tidy_runpath COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/runpath ${CMAKE_BINARY_DIR})
    set_tests_properties(tidy_runpath PROPERTIES LABELS tidy)
endif()
# Sanitizers and unoptimised code import symbols of their own.
if(NOT COLUMBA_SANITIZE AND NOT CMAKE_BUILD_TYPE STREQUAL Debug)
    add_test(NAME tidy_symbols COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/symbols ${CMAKE_BINARY_DIR})
    add_test(NAME tidy_circles COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/circles ${CMAKE_BINARY_DIR})
    set_tests_properties(tidy_symbols tidy_circles PROPERTIES LABELS tidy)
endif()
