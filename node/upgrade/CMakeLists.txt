columba_library(columba_upgrade FOLDERS . LIBS columba_ring PkgConfig::JANSSON)
columba_unit_test(raise LIBS columba_upgrade)
add_subdirectory(convert)
