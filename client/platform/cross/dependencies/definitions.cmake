# What the dependencies' configure scripts would define. The bundle for phones uses these too.

set(sqlite_all SQLITE_DEFAULT_MEMSTATUS=0 SQLITE_UNTESTABLE
    SQLITE_OMIT_AUTHORIZATION SQLITE_OMIT_DEPRECATED SQLITE_OMIT_DESERIALIZE
    SQLITE_OMIT_LOAD_EXTENSION SQLITE_OMIT_PROGRESS_CALLBACK SQLITE_OMIT_SHARED_CACHE
    SQLITE_OMIT_TRACE SQLITE_OMIT_UTF16
    # sources.sh generates the parser without these.
    SQLITE_OMIT_ANALYZE SQLITE_OMIT_REINDEX SQLITE_OMIT_WINDOWFUNC)
# Browsers download the module, so it leaves out more of what the library never uses.
set(sqlite_wasm SQLITE_OS_OTHER=1 SQLITE_THREADSAFE=0 SQLITE_TEMP_STORE=3 SQLITE_OMIT_LOCALTIME
    LONGDOUBLE_TYPE=double SQLITE_OMIT_COMPILEOPTION_DIAGS SQLITE_OMIT_DATETIME_FUNCS
    SQLITE_OMIT_INTEGRITY_CHECK SQLITE_OMIT_INTROSPECTION_PRAGMAS SQLITE_OMIT_SCHEMA_PRAGMAS
    SQLITE_OMIT_EXPLAIN SQLITE_OMIT_FOREIGN_KEY SQLITE_OMIT_AUTOVACUUM SQLITE_OMIT_XFER_OPT
    SQLITE_OMIT_GENERATED_COLUMNS SQLITE_OMIT_LIKE_OPTIMIZATION)
# Only a store of format 7 needs FTS5, to drop its index. No browser has had that format.
set(sqlite_windows SQLITE_ENABLE_FTS5)
set(sqlite_macos SQLITE_ENABLE_FTS5 HAVE_USLEEP SQLITE_ENABLE_LOCKING_STYLE=0
    SQLITE_WITHOUT_ZONEMALLOC)
# An application on Android has no folder for temporary files that SQLite could find.
set(sqlite_phones ${sqlite_macos} SQLITE_TEMP_STORE=3 USE_PREAD)

set(sodium_all CONFIGURED=1 NATIVE_LITTLE_ENDIAN _GNU_SOURCE)
# Without an aligned allocator sodium_free would not wipe. WebAssembly emulates 128-bit integers,
# which is slower than libsodium's 32-bit code.
set(sodium_wasm _WASI_EMULATED_SIGNAL HAVE_POSIX_MEMALIGN)
set(sodium_windows HAVE_TI_MODE HAVE_INLINE_ASM)
set(sodium_phones HAVE_INLINE_ASM HAVE_PTHREAD HAVE_SYS_MMAN_H HAVE_MMAP HAVE_MLOCK HAVE_MPROTECT
    HAVE_POSIX_MEMALIGN)
set(sodium_macos ${sodium_phones} HAVE_TI_MODE HAVE_SAFE_ARC4RANDOM)
