# cmake -DOUTPUT=FOLDER -P describe.cmake: tells `bundle` what the cross builds are made of. Writes
# one file for each list.
cmake_minimum_required(VERSION 4.4)
get_filename_component(ROOT ${CMAKE_CURRENT_LIST_DIR}/../.. ABSOLUTE)
set(SYSTEM phones)
include(${ROOT}/client/platform/cross/parts.cmake)
include(${ROOT}/client/platform/cross/dependencies/definitions.cmake)

columba_files(files ${mls_folders} ${protocol_folders} ${client_folders})
set(sqlite_definitions ${sqlite_all} ${sqlite_phones})
set(sodium_definitions ${sodium_all} ${sodium_phones})
foreach(name files library_definitions sqlite_definitions sodium_definitions)
    list(JOIN ${name} "\n" lines)
    file(WRITE ${OUTPUT}/${name} "${lines}")
endforeach()
