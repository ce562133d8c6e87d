find_package(Threads REQUIRED)
columba_library(columba_outbound SOURCES poster.c transfer_thread.c
    LIBS columba_webhook PkgConfig::CURL PkgConfig::UV Threads::Threads)
