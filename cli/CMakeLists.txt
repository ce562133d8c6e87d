columba_library(columba_command_line FOLDERS .
    LIBS libcolumba columba_proto columba_popt PkgConfig::JANSSON PkgConfig::SODIUM)
