# The Kotlin package. A JVM cannot load a library that was built with sanitizers.
if(COLUMBA_SANITIZE OR NOT COLUMBA_ROCKSDB)
    return()
endif()
add_test(NAME kotlin_build COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/build)
add_test(NAME kotlin_lint COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lint)
add_test(NAME kotlin_released COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/released)
add_test(NAME kotlin_oldest COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/oldest)
add_test(NAME kotlin COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run)
add_test(NAME kotlin_android COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run android)
add_test(NAME kotlin_android_tools COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/android-tools/fetch)
add_test(NAME kotlin_shrunk COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/shrunk)
set_tests_properties(kotlin_build kotlin_lint kotlin_released kotlin_oldest kotlin kotlin_android
    kotlin_android_tools kotlin_shrunk PROPERTIES LABELS tidy
    ENVIRONMENT COLUMBA_BUILD_DIR=${CMAKE_BINARY_DIR})
set_tests_properties(kotlin kotlin_android kotlin_shrunk PROPERTIES LABELS "cluster;heavy")
set_tests_properties(kotlin_build PROPERTIES FIXTURES_SETUP kotlin)
set_tests_properties(kotlin_android_tools PROPERTIES FIXTURES_SETUP kotlin_android_tools)
set_tests_properties(kotlin_lint kotlin_released kotlin_oldest kotlin_android_tools PROPERTIES
    FIXTURES_REQUIRED kotlin)
set_tests_properties(kotlin PROPERTIES FIXTURES_REQUIRED "kotlin;relay")
set_tests_properties(kotlin_android PROPERTIES FIXTURES_REQUIRED "kotlin;phones_bundle;relay")
set_tests_properties(kotlin_shrunk PROPERTIES
    FIXTURES_REQUIRED "kotlin;phones_bundle;kotlin_android_tools")
