# The Linux side of `check`.
columba_program(platform_chat SOURCES chat.c LIBS libcolumba)
columba_program(platform_unicode SOURCES unicode.c LIBS columba_client)
