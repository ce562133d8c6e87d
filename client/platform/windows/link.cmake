# columba.dll and its import library; included by cross/CMakeLists.txt.
file(CONFIGURE OUTPUT include/sys/file.h CONTENT "/* posix.h has flock. */\n")
configure_file(${SOURCES}/curl/COPYING licenses/curl.txt COPYONLY)
target_compile_definitions(columba_options INTERFACE WIN32_LEAN_AND_MEAN NOGDI)
set(posix -include ${CMAKE_CURRENT_LIST_DIR}/posix.h)
target_compile_options(columba_objects PRIVATE ${posix})
set_property(SOURCE ${ROOT}/base/error.c ${ROOT}/trust/identity.c PROPERTY COMPILE_OPTIONS ${posix})
target_link_libraries(columba_objects PUBLIC curl ws2_32 crypt32 bcrypt)

# It exports what is declared with COLUMBA_API.
file(GLOB headers ${ROOT}/client/include/*.h ${ROOT}/client/bridge/bridge.h)
foreach(header IN LISTS headers)
    file(READ ${header} text)
    string(REGEX MATCHALL "\nCOLUMBA_API[^(]*" declarations "${text}")
    list(TRANSFORM declarations REPLACE ".*[ *\n]" "")
    list(APPEND names ${declarations})
endforeach()
list(JOIN names "\n" names)
file(CONFIGURE OUTPUT columba.def CONTENT "EXPORTS\n${names}\n")
set_target_properties(libcolumba PROPERTIES OUTPUT_NAME columba SUFFIX .dll
    LINK_DEPENDS ${PROJECT_BINARY_DIR}/columba.def)
target_link_options(libcolumba PRIVATE columba.def -Wl,--out-implib,columba.lib)
