if(NOT COLUMBA_ROCKSDB)
    return()
endif()

columba_unit_sources(world model_world.c shell_cluster.c shell_sealed.c stepped_cluster.c)
set(sources model_device.c model_events.c model_ledger.c ${world})
set(wraps uv_hrtime uv_run recv __recv_chk send nanosleep fsync malloc calloc getrandom _exit
    turn_event core_create core_counters_get) # stepped_cluster.c
list(TRANSFORM wraps PREPEND -Wl,--wrap=)
columba_unit_test(device_model LIBS libcolumba columba_shell ${wraps} SOURCES ${sources})
columba_unit_test(outsider LIBS libcolumba columba_shell ${wraps} SOURCES model_device.c ${world})
columba_unit_test(titles LIBS libcolumba columba_shell ${wraps} SOURCES model_device.c ${world})
columba_unit_test(share LIBS libcolumba columba_shell ${wraps} SOURCES model_device.c ${world})
columba_unit_test(app LIBS libcolumba columba_shell ${wraps} SOURCES ${world})
columba_unit_test(resend LIBS libcolumba columba_shell PkgConfig::SQLITE ${wraps} SOURCES ${world})

# The same with the last release's headers and library. tests/compat/device_model makes the link.
set(release ${CMAKE_BINARY_DIR}/last_release)
add_executable(device_model_released EXCLUDE_FROM_ALL test_device_model.c ${sources})
target_include_directories(device_model_released SYSTEM PRIVATE
    ${release}/client/include ${release}/build/include)
target_compile_definitions(device_model_released PRIVATE
    COLUMBA_STORE_NEEDS_LINK=COLUMBA_STORE_STOPPED+1)
target_compile_options(device_model_released PRIVATE -O0)
set_target_properties(device_model_released PROPERTIES EXPORT_COMPILE_COMMANDS OFF)
target_link_directories(device_model_released PRIVATE ${release}/build/lib)
target_link_libraries(device_model_released PRIVATE
    columba_options columba_shell -lcolumba PkgConfig::CMOCKA ${wraps})
