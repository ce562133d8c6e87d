/* Clocks, the process and error codes on Windows. */
#include <winsock2.h>

#include "client/platform/windows/posix.h"
#include "client/runtime/host.h"

/* A FILETIME counts steps of 100 ns since 1601. */
#define FILETIME_PER_MS 10000u
#define UNIX_EPOCH_MS UINT64_C(11644473600000)

uint64_t library_wall_ms(void)
{
    FILETIME now;
    GetSystemTimePreciseAsFileTime(&now);
    return ((uint64_t)now.dwHighDateTime << 32 | now.dwLowDateTime) / FILETIME_PER_MS -
           UNIX_EPOCH_MS;
}

uint64_t library_monotonic_ms(void)
{
    LARGE_INTEGER ticks;
    LARGE_INTEGER per_s;
    QueryPerformanceCounter(&ticks);
    QueryPerformanceFrequency(&per_s);
    return (uint64_t)(ticks.QuadPart / per_s.QuadPart * 1000 +
                      ticks.QuadPart % per_s.QuadPart * 1000 / per_s.QuadPart);
}

uint8_t *process_mark_create(void)
{
    static uint8_t mark = 1; /* Windows has no fork */
    return &mark;
}

void process_mark_destroy(uint8_t *mark)
{
    (void)mark;
}

/* getenv would give a path in the local code page. Valid until the thread's next call. */
const char *process_variable(const char *name)
{
    static _Thread_local char value[PATH_MAX];
    wchar_t wide_name[64];
    if (MultiByteToWideChar(CP_UTF8, 0, name, -1, wide_name, ARRAYSIZE(wide_name)) == 0) {
        return NULL;
    }
    const wchar_t *wide = _wgetenv(wide_name);
    const bool fits = wide != NULL && WideCharToMultiByte(CP_UTF8, 0, wide, -1, value,
                                                          sizeof(value), NULL, NULL) > 0;
    return fits ? value : getenv(name);
}

char *strndup(const char *text, size_t size_max)
{
    const size_t size = strnlen(text, size_max);
    char *copy = calloc(size + 1, 1);
    return copy == NULL ? NULL : memcpy(copy, text, size);
}

int windows_errno(unsigned long code)
{
    static const struct {
        unsigned long code;
        int number;
    } table[] = {
        {ERROR_SUCCESS, 0},
        {ERROR_FILE_NOT_FOUND, ENOENT},
        {ERROR_PATH_NOT_FOUND, ENOENT},
        {ERROR_ACCESS_DENIED, EACCES},
        {ERROR_WRITE_PROTECT, EROFS},
        {ERROR_SHARING_VIOLATION, EBUSY},
        {ERROR_LOCK_VIOLATION, EWOULDBLOCK},
        {ERROR_FILE_EXISTS, EEXIST},
        {ERROR_ALREADY_EXISTS, EEXIST},
        {ERROR_DISK_FULL, ENOSPC},
        {ERROR_HANDLE_DISK_FULL, ENOSPC},
        {ERROR_DISK_QUOTA_EXCEEDED, ENOSPC},
        {ERROR_NOT_ENOUGH_MEMORY, ENOMEM},
        {ERROR_INVALID_NAME, EINVAL},
        {ERROR_NO_UNICODE_TRANSLATION, EILSEQ},
        {ERROR_INSUFFICIENT_BUFFER, ENAMETOOLONG},
        {ERROR_FILENAME_EXCED_RANGE, ENAMETOOLONG},
        {WSAEWOULDBLOCK, EAGAIN},
        {WSAEACCES, EACCES},
        {WSAEMFILE, EMFILE},
        {WSAENOBUFS, ENOBUFS},
        {WSAECONNREFUSED, ECONNREFUSED},
        {WSAECONNRESET, ECONNRESET},
        {WSAECONNABORTED, ECONNABORTED},
        {WSAETIMEDOUT, ETIMEDOUT},
        {WSAENETDOWN, ENETDOWN},
        {WSAENETUNREACH, ENETUNREACH},
        {WSAEHOSTUNREACH, EHOSTUNREACH},
        {WSAEADDRNOTAVAIL, EADDRNOTAVAIL},
        {WSAEAFNOSUPPORT, EAFNOSUPPORT},
    };
    for (size_t i = 0; i < ARRAYSIZE(table); i++) {
        if (table[i].code == code) {
            return table[i].number;
        }
    }
    return EIO;
}

int windows_fail(void)
{
    const DWORD code = GetLastError();
    errno = windows_errno(code);
    return -1;
}
