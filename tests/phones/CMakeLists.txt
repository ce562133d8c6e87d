# The source bundle for phones. It has its own compiler options, so one build of it is enough.
if(COLUMBA_SANITIZE)
    return()
endif()
add_test(NAME phones_bundle COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/build)
set_tests_properties(phones_bundle PROPERTIES LABELS clients FIXTURES_SETUP phones_bundle TIMEOUT 1800
    ENVIRONMENT COLUMBA_BUILD_DIR=${CMAKE_BINARY_DIR})
foreach(noun apple compile generate symbols unicode)
    add_test(NAME phones_${noun} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${noun})
    set_tests_properties(phones_${noun} PROPERTIES LABELS clients FIXTURES_REQUIRED phones_bundle
        ENVIRONMENT COLUMBA_BUILD_DIR=${CMAKE_BINARY_DIR})
endforeach()
