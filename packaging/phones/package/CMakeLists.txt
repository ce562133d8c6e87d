# libcolumba-bridge.so, which the Kotlin package loads. An Android application points
# externalNativeBuild at this file, or calls add_subdirectory on its folder.
cmake_minimum_required(VERSION 3.18)
project(columba_phones C)

set(sources ${CMAKE_CURRENT_SOURCE_DIR}/Sources/CColumba)
file(GLOB_RECURSE files CONFIGURE_DEPENDS ${sources}/*.c)
file(GLOB_RECURSE foreign_files ${sources}/third_party/*.c)
file(GLOB_RECURSE sodium_files ${sources}/third_party/sodium/*.c)

add_library(columba-objects OBJECT ${files})
set_target_properties(columba-objects PROPERTIES POSITION_INDEPENDENT_CODE ON)
target_include_directories(columba-objects PRIVATE ${sources} ${sources}/public
    ${sources}/public/client/include ${sources}/headers ${sources}/headers/sodium)
# Optimised in debug builds too, where encryption would otherwise be many times slower.
target_compile_options(columba-objects PRIVATE -std=gnu2x -Os -fno-strict-aliasing
    -fvisibility=hidden -ffunction-sections -fdata-sections)
set_property(SOURCE ${foreign_files} APPEND PROPERTY COMPILE_OPTIONS -w)
set_property(SOURCE ${sodium_files} APPEND PROPERTY COMPILE_OPTIONS -O2)

# Android's C library has threads built in, and some NDKs fail the search for them.
if(NOT ANDROID)
    find_package(Threads REQUIRED)
endif()
add_library(columba-bridge SHARED $<TARGET_OBJECTS:columba-objects>)
target_link_libraries(columba-bridge PRIVATE $<TARGET_NAME_IF_EXISTS:Threads::Threads> m)
target_link_options(columba-bridge PRIVATE -Wl,--gc-sections -Wl,--no-undefined
    -Wl,--version-script=${CMAKE_CURRENT_SOURCE_DIR}/exports.map -Wl,-z,max-page-size=16384)

# For an application's own native library, which then calls bridge.h and hosted.h itself.
add_library(columba-static STATIC EXCLUDE_FROM_ALL $<TARGET_OBJECTS:columba-objects>)
target_include_directories(columba-static INTERFACE ${sources}/public)
target_link_libraries(columba-static INTERFACE $<TARGET_NAME_IF_EXISTS:Threads::Threads> m)
