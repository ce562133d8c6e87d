pkg_check_modules(MD REQUIRED IMPORTED_TARGET GLOBAL libmd)
columba_library(columba_base
    FOLDERS http s3
    SOURCES sort.c arena.c assert.c cursor.c data_keys.c error.c clocks/fastest_clock.c heap.c histogram.c hlc.c id.c clocks/leads.c log.c memory_budget.c
        details.c memory_system.c name.c utf8.c
    LIBS PkgConfig::XXHASH PkgConfig::SODIUM PkgConfig::MD ${UNISTRING_LIBRARY})

if(NOT COLUMBA_CLIENT_ONLY)
    columba_library(columba_popt SOURCES repeated_options.c LIBS columba_base PkgConfig::POPT)
endif()

columba_unit_test(http_policy LIBS columba_base PkgConfig::CURL)
foreach(noun arena base cursor data_keys fastest_clock heap histogram hlc id log memory_budget name pacer s3 s3_role utf8)
    columba_unit_test(${noun} LIBS columba_base)
endforeach()
