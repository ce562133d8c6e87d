if(NOT TARGET columba_store_rocksdb)
    return()
endif()
# The library's objects, not the shared library: sealed bodies are opened under their old ids.
columba_program(columba-convert FOLDERS .
    LIBS columba_client columba_store_rocksdb PkgConfig::JANSSON columba_popt PkgConfig::XXHASH
         ${UNISTRING_LIBRARY})
install(TARGETS columba-convert COMPONENT program)
