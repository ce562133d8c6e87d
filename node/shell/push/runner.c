#include "node/shell/push/runner.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

struct order {
    uint32_t number;
    uint32_t ends; /* 0: it begins */
};

struct ending {
    uint32_t number;
    int32_t status;
};

/* ---- the runner's side ---- */

struct child {
    pid_t pid; /* 0: none */
    uint32_t number;
};

static void child_kill(const struct child *child)
{
    if (child->pid > 0) {
        kill(-child->pid, SIGKILL); /* with all that it began: it leads a group */
    }
}

static void child_become(const char *command, int input)
{
    static const int ignored[] = {SIGTERM, SIGINT, SIGHUP, SIGPIPE};
    sigset_t none;
    int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
    setpgid(0, 0);
    for (unsigned i = 0; i < sizeof ignored / sizeof *ignored; i++) {
        signal(ignored[i], SIG_DFL);
    }
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    if (dup2(input, STDIN_FILENO) >= 0 && dup2(nowhere, STDOUT_FILENO) >= 0) {
        execl("/bin/sh", "sh", "-c", command, (char *)NULL);
    }
    _exit(127);
}

/* -1: nothing that could be read. */
static int order_receive(int socket, struct order *out_order, int *out_input)
{
    union {
        struct cmsghdr head;
        char bytes[CMSG_SPACE(sizeof(int))];
    } control;
    struct iovec bytes = {.iov_base = out_order, .iov_len = sizeof *out_order};
    struct msghdr message = {.msg_iov = &bytes,
                             .msg_iovlen = 1,
                             .msg_control = control.bytes,
                             .msg_controllen = sizeof control.bytes};
    *out_input = -1;
    ssize_t size = recvmsg(socket, &message, MSG_CMSG_CLOEXEC);
    const struct cmsghdr *head = size > 0 ? CMSG_FIRSTHDR(&message) : NULL;
    if (head != NULL && head->cmsg_type == SCM_RIGHTS) {
        memcpy(out_input, CMSG_DATA(head), sizeof *out_input);
    }
    return size == (ssize_t)sizeof *out_order ? 0 : -1;
}

static void ending_send(int socket, uint32_t number, int status)
{
    const struct ending ending = {.number = number, .status = status};
    (void)send(socket, &ending, sizeof ending, MSG_NOSIGNAL); /* else the node has gone */
}

static void order_follow(int socket, struct child *child, const struct order *order, int input,
                         const char *command)
{
    if (order->ends != 0) {
        child_kill(child);
        return;
    }
    child_kill(child); /* the node knows of none */
    child->number = order->number;
    child->pid = fork();
    if (child->pid == 0) {
        child_become(command, input);
    }
    if (child->pid < 0) {
        child->pid = 0;
        ending_send(socket, order->number, 127 << 8);
        return;
    }
    setpgid(child->pid, child->pid); /* before it may have to end */
}

static void children_reap(int socket, struct child *child)
{
    int status;
    pid_t pid;
    while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
        if (pid == child->pid) {
            child->pid = 0;
            ending_send(socket, child->number, status);
        }
    }
}

/* The node ends when it has done what is to be done, and then this process does: not before, though
 * both get the same signals. */
static _Noreturn void runner_serve(int socket, const char *command)
{
    struct child child = {0};
    struct signalfd_siginfo signalled;
    struct order order;
    sigset_t children;
    int input;
    prctl(PR_SET_NAME, "columbad-runner");
    signal(SIGTERM, SIG_IGN);
    signal(SIGINT, SIG_IGN);
    signal(SIGHUP, SIG_IGN);
    sigemptyset(&children);
    sigaddset(&children, SIGCHLD);
    sigprocmask(SIG_BLOCK, &children, NULL);
    struct pollfd awaited[] = {
        {.fd = socket, .events = POLLIN},
        {.fd = signalfd(-1, &children, SFD_CLOEXEC | SFD_NONBLOCK), .events = POLLIN}};
    while (true) {
        if (poll(awaited, 2, -1) < 0 && errno != EINTR) {
            break;
        }
        if (read(awaited[1].fd, &signalled, sizeof signalled) > 0) {
            children_reap(socket, &child);
        }
        if (awaited[0].revents != 0) {
            if (order_receive(socket, &order, &input) != 0) {
                break;
            }
            order_follow(socket, &child, &order, input, command);
            if (input >= 0) {
                close(input);
            }
        }
    }
    child_kill(&child);
    _exit(0);
}

/* ---- the node's ---- */

bool runner_start(struct runner *runner, const char *command)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
        return false;
    }
    pid_t pid = fork();
    if (pid == 0) {
        close(ends[0]);
        runner_serve(ends[1], command);
    }
    close(ends[1]);
    *runner = (struct runner){.socket = ends[0]};
    if (pid < 0) {
        close(ends[0]);
    }
    return pid > 0;
}

void runner_stop(struct runner *runner)
{
    close(runner->socket);
}

bool runner_begin(struct runner *runner, int input)
{
    union {
        struct cmsghdr head;
        char bytes[CMSG_SPACE(sizeof(int))];
    } control = {.bytes = {0}};
    struct order order = {.number = ++runner->number};
    struct iovec bytes = {.iov_base = &order, .iov_len = sizeof order};
    struct msghdr message = {.msg_iov = &bytes,
                             .msg_iovlen = 1,
                             .msg_control = control.bytes,
                             .msg_controllen = sizeof control.bytes};
    control.head.cmsg_level = SOL_SOCKET;
    control.head.cmsg_type = SCM_RIGHTS;
    control.head.cmsg_len = CMSG_LEN(sizeof input);
    memcpy(CMSG_DATA(&control.head), &input, sizeof input);
    return sendmsg(runner->socket, &message, MSG_NOSIGNAL) == (ssize_t)sizeof order;
}

void runner_end(struct runner *runner)
{
    const struct order order = {.number = runner->number, .ends = 1};
    (void)send(runner->socket, &order, sizeof order, MSG_NOSIGNAL);
}

enum runner_state runner_look(struct runner *runner, int *out_status)
{
    struct ending ending;
    ssize_t size;
    while ((size = recv(runner->socket, &ending, sizeof ending, MSG_DONTWAIT)) > 0) {
        /* Of an earlier one that was ended nobody waits for any more. */
        if (size == (ssize_t)sizeof ending && ending.number == runner->number) {
            *out_status = ending.status;
            return RUNNER_ENDED;
        }
    }
    return size < 0 && (errno == EAGAIN || errno == EINTR) ? RUNNER_BUSY : RUNNER_GONE;
}
