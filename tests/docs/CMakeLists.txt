# The manual as tests: label docs. One build is enough, so only that of the release preset has them.
if(COLUMBA_SANITIZE OR NOT COLUMBA_ROCKSDB OR CMAKE_BUILD_TYPE STREQUAL Debug
        OR NOT CMAKE_C_COMPILER_ID STREQUAL GNU)
    return()
endif()

function(columba_docs_test name)
    add_test(NAME docs_${name} COMMAND ${ARGN} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
    set_tests_properties(docs_${name} PROPERTIES LABELS docs TIMEOUT 450 SKIP_RETURN_CODE 77
        ENVIRONMENT COLUMBA_BUILD_DIR=${CMAKE_BINARY_DIR})
endfunction()

columba_docs_test(runner ${CMAKE_CURRENT_SOURCE_DIR}/self-test)
columba_docs_test(library ${CMAKE_CURRENT_SOURCE_DIR}/library-reference ${CMAKE_BINARY_DIR})
foreach(check links wording site bridge checks-self-test)
    columba_docs_test(${check} ${CMAKE_CURRENT_SOURCE_DIR}/${check})
endforeach()
file(GLOB pages CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/README.md
    ${CMAKE_SOURCE_DIR}/docs/tutorial.md ${CMAKE_SOURCE_DIR}/docs/how-to/*.md)
foreach(page IN LISTS pages)
    cmake_path(GET page STEM LAST_ONLY name)
    columba_docs_test(page_${name} ${CMAKE_CURRENT_SOURCE_DIR}/run ${page})
endforeach()
set_property(TEST docs_page_notifications docs_page_webhooks docs_page_go-public
    APPEND PROPERTY FIXTURES_REQUIRED relay)
set_property(TEST docs_page_python docs_page_import-export docs_page_go-public
    APPEND PROPERTY FIXTURES_REQUIRED python_tools)
set_property(TEST docs_page_web-chat APPEND PROPERTY FIXTURES_REQUIRED web)
set_property(TEST docs_page_typescript APPEND PROPERTY FIXTURES_REQUIRED npm_cache)
set_property(TEST docs_page_typescript PROPERTY
    ENVIRONMENT_MODIFICATION PATH=path_list_prepend:${CMAKE_SOURCE_DIR}/tests/web/pinned)
set_tests_properties(docs_page_kotlin PROPERTIES FIXTURES_REQUIRED kotlin)
set_tests_properties(docs_page_android PROPERTIES
    FIXTURES_REQUIRED "kotlin;phones_bundle;kotlin_android_tools")

columba_program(columba-reference-pages SOURCES reference_pages.c LIBS columba_shell)
foreach(page configuration errors)
    columba_docs_test(reference_${page} columba-reference-pages ${page} docs/reference/${page}.md)
endforeach()
