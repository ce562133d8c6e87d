#include "commands_inside.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <wordexp.h>

#include "tests/unit/support/call_faults.h"
#include "tools/columba/columba_commands.h"
#include "tests/unit/support/directory.h"
#include "tests/unit/support/leftovers.h"

struct inside inside;
const char *const leftovers_libraries[] = {"/libcolumba.", "/libpopt.", "/libsmartcols.", NULL};

/* ---- what stands in for the system ---- */

#define WRAP(type, name, parameters)                                                               \
    type __real_##name parameters;                                                                 \
    type __wrap_##name parameters;                                                                 \
    type __wrap_##name parameters

WRAP(time_t, time, (time_t * out))
{
    assert_null(out);
    return (time_t)(inside.now_ms / 1000);
}

WRAP(int, nanosleep, (const struct timespec *pause, struct timespec *left))
{
    (void)left;
    inside.now_ms += (uint64_t)(pause->tv_sec * 1000 + pause->tv_nsec / 1000000);
    return 0;
}

WRAP(int, isatty, (int file))
{
    return inside.is_terminal && file <= STDERR_FILENO &&
           !(file == STDOUT_FILENO && inside.is_output_piped);
}

WRAP(int, poll, (struct pollfd * files, nfds_t count, int timeout_ms))
{
    bool is_deaf = timeout_ms < 0;
    for (nfds_t i = 0; i < count; i++) {
        is_deaf = is_deaf && files[i].fd != STDIN_FILENO;
    }
    if (is_deaf && gettid() == getpid()) { /* not the node's thread */
        inside.deaf_waits++;
    }
    return __real_poll(files, count, timeout_ms);
}

WRAP(char *, getpass, (const char *prompt))
{
    static char line[2048];
    fputs(prompt, stderr);
    assert_string_equal(line, ""); /* the one before was wiped */
    return inside.typed && *inside.typed ? strcpy(line, *inside.typed++) : NULL;
}

WRAP(void *, reallocarray, (void *old, size_t count, size_t size))
{
    return realloc(old, count * size);
}

__typeof__(malloc) __real_malloc;

/* By a call of this program's, so that it counts among the leftovers. */
WRAP(char *, strdup, (const char *text))
{
    return fault_comes("strdup") ? NULL : strcpy(__real_malloc(strlen(text) + 1), text);
}

WRAP(char *, strndup, (const char *text, size_t size))
{
    return fault_comes("strndup") ? NULL : __real_strndup(text, size);
}

WRAP(int, access, (const char *path, int mode))
{
    return fault_comes("access") ? -1 : __real_access(path, mode);
}

WRAP(enum columba_error_code, columba_options_set_timeout_ms,
     (struct columba_options * options, uint32_t timeout_ms))
{
    inside.timeout_ms = timeout_ms;
    return __real_columba_options_set_timeout_ms(options, timeout_ms);
}

/* ---- commands ---- */

static char *folder, *folder_before;

void inside_begin(uint16_t port)
{
    char contact[32];
    snprintf(contact, sizeof(contact), "127.0.0.1:%u", port);
    folder = directory_create();
    folder_before = getcwd(NULL, 0);
    assert_int_equal(chdir(folder), 0);
    setenv("COLUMBA_CONTACT", contact, 1);
    setenv("XDG_DATA_HOME", folder, 1);
    setenv("HOME", folder, 1);
    setenv("COLUMBA_PLAIN_FILES", "1", 1);
    inside.input = "";
    inside.is_terminal = false;
    inside.is_output_piped = false;
    inside.typed = NULL;
    inside.now_ms = UINT64_C(1714521600000);
}

void inside_end(void)
{
    fault_end();
    assert_int_equal(chdir(folder_before), 0);
    free(folder_before);
    directory_destroy(folder);
}

int __real_main(int argc, char **argv);

static int columba_main(int argc, char **argv)
{
    struct tool tool = {.program = "columba"};
    const enum tool_exit code = tool_run(&tool, argc, (const char **)(void *)argv, command_table);
    static const struct tool_secret wiped;
    return memcmp(&tool.secret, &wiped, sizeof(wiped)) == 0 ? (int)code : -1;
}

/* Not sockets, which the node's thread closes when it comes to it. By their names: to the thread
 * sanitizer a look at one of those would be a race. */
static unsigned files_count(void)
{
    unsigned count = 0;
    for (int file = 0; file < 16; file++) {
        char link[32], name[8] = "";
        snprintf(link, sizeof(link), "/proc/self/fd/%d", file);
        count += readlink(link, name, 7) > 0 && strcmp(name, "socket:") != 0;
    }
    return count;
}

static void marks_turn(char *text, char from, char to)
{
    while ((text = strchr(text, from)) != NULL) {
        *text = to;
    }
}

static int run(int (*program)(int argc, char **argv), const char *format, va_list arguments)
{
    FILE *const kept[] = {stdin, stdout, stderr};
    const unsigned files = files_count();
    wordexp_t words = {0};
    vsnprintf(stpcpy(inside.line, "% "), sizeof(inside.line) - 2, format, arguments);
    assert_int_equal(wordexp(inside.line, &words, WRDE_NOCMD), 0);
    inside.out[0] = inside.err[0] = '\0';
    inside.timeout_ms = 0;
    stdin = fmemopen((void *)(uintptr_t)inside.input, strlen(inside.input), "r");
    stdout = fmemopen(inside.out, INSIDE_BYTES, "w");
    stderr = fmemopen(inside.err, INSIDE_BYTES, "w");
    const int code = program((int)words.we_wordc, words.we_wordv);
    fclose(stdin);
    fclose(stdout);
    fclose(stderr);
    stdin = kept[0];
    stdout = kept[1];
    stderr = kept[2];
    signal(SIGINT, SIG_DFL);
    signal(SIGTERM, SIG_DFL);
    wordfree(&words);
    marks_turn(inside.out, '"', '`');
    marks_turn(inside.err, '"', '`');
    if (files_count() != files) {
        fail_msg("%s leaves a file open, or closes another's: %s", inside.line, inside.err);
    }
    return code;
}

int command(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    const int code = run(columba_main, format, arguments);
    va_end(arguments);
    return code;
}

int ctl_command(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    const int code = run(__real_main, format, arguments);
    va_end(arguments);
    return code;
}

void ended(int code, int expected, const char *text)
{
    if (code != expected || (!strstr(inside.out, text) && !strstr(inside.err, text))) {
        fail_msg("%s\nis to end with %d and '%s', and ends with %d and\n%s%s", inside.line,
                 expected, text, code, inside.out, inside.err);
    }
}

size_t times_in(const char *text, const char *part)
{
    size_t times = 0;
    for (; (text = strstr(text, part)) != NULL; text++) {
        times++;
    }
    return times;
}

void file_add(const char *path, const char *format, ...)
{
    char *text;
    va_list arguments;
    va_start(arguments, format);
    assert_true(vasprintf(&text, format, arguments) >= 0);
    va_end(arguments);
    marks_turn(text, '`', '"');
    const int file = open(path, O_WRONLY | O_CREAT | O_APPEND, 0600);
    assert_true(write(file, text, strlen(text)) >= 0 && close(file) == 0);
    free(text);
}

void log_add(const char *conversation, const char *sender, unsigned ts_ms, const char *text)
{
    file_add("log", "{`conversation`:`%s`,`sender`:`%s`,`ts_ms`:%u,`text`:`%s`}\n", conversation,
             sender, ts_ms, text);
}

int commands_tests(void)
{
    inside_begin(1); /* the heap of secrets keeps its first region */
    ended(command("secure refused alice"), 0, "");
    inside_end();
    leftovers_accept();
    return commands_admin_tests() + commands_kept_tests() + commands_logs_tests() +
           commands_device_tests() + commands_chat_tests() + commands_words_tests() +
           commands_live_tests() + commands_mishaps_tests();
}
