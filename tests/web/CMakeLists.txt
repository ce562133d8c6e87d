# The TypeScript package, the public schema and all JavaScript. `web_build` downloads npm packages
# and builds in the source tree, once, for the tests that require the fixture `web`. They do not
# depend on the C compiler, so the label tidy keeps them to one build.
add_test(NAME web_build COMMAND ${CMAKE_SOURCE_DIR}/bindings/typescript/build)
add_test(NAME web_install COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install ${CMAKE_BINARY_DIR})
add_test(NAME web_git_install COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/git_install)
add_test(NAME web_schema COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/schema)
add_test(NAME web_calls COMMAND node tests/web/device/calls.test.mjs)
add_test(NAME web_mls_vectors
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/device/vectors ${CMAKE_SOURCE_DIR}/../shared/vectors)
set_tests_properties(web_mls_vectors web_git_install PROPERTIES SKIP_RETURN_CODE 77)
add_test(NAME web_tsc COMMAND npm run --prefix bindings types)
add_test(NAME web_eslint COMMAND npm run --prefix bindings lint)
add_test(NAME web_client COMMAND node tests/web/client.test.mjs)
add_test(NAME web_order COMMAND node tests/web/order.test.mjs)
add_test(NAME web_backend COMMAND node tests/web/backend.test.mjs)
add_test(NAME web_notification COMMAND node tests/web/notification.test.mjs)

set(checks web_install web_git_install web_schema web_calls web_mls_vectors web_tsc web_eslint web_client web_backend
    web_notification web_order)
set_tests_properties(web_build ${checks} PROPERTIES
    LABELS tidy WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
set_tests_properties(web_build PROPERTIES FIXTURES_SETUP web TIMEOUT 1800)
set_tests_properties(web_install PROPERTIES FIXTURES_SETUP npm_cache)
set_tests_properties(${checks} PROPERTIES FIXTURES_REQUIRED web)
