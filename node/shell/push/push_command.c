/* push_command: a program of the operator's, run by /bin/sh, for each batch of lines (runner.h). */
#include <errno.h>
#include <fcntl.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include "base/assert.h"
#include "node/shell/node.h"

/* The program's end and that of its input may come in either order. */
static void command_over(struct node *node)
{
    struct push_call *call = &node->pusher.call;
    bool is_over = uv_is_closing((uv_handle_t *)&node->pusher.ended) &&
                   uv_is_closing((uv_handle_t *)&node->pusher.input);
    if (is_over && call->done != NULL) {
        push_done *done = call->done;
        call->done = NULL;
        uv_timer_stop(&node->pusher.patience);
        done(node, call->problem[0] == '\0' ? NULL : call->problem);
    }
}

static void handle_closed(uv_handle_t *handle)
{
    command_over(handle->data);
}

static void handle_close(uv_handle_t *handle)
{
    if (!uv_is_closing(handle)) {
        uv_close(handle, handle_closed);
    }
}

static void ending_tell(struct push_call *call, int status)
{
    if (WIFSIGNALED(status)) {
        snprintf(call->problem, sizeof call->problem, "it was killed by signal %d",
                 WTERMSIG(status));
    } else if (WEXITSTATUS(status) != 0) {
        snprintf(call->problem, sizeof call->problem, "it exited with code %d",
                 WEXITSTATUS(status));
        call->blame = WEXITSTATUS(status) == EX_DATAERR ? PUSH_BLAME_LINE : PUSH_BLAME_UNKNOWN;
    }
}

static void runner_spoke(uv_poll_t *ended, int failed, int events)
{
    struct node *node = ended->data;
    struct push_call *call = &node->pusher.call;
    int status = 0;
    enum runner_state state = runner_look(node->runner, &status);
    (void)failed;
    (void)events;
    if (state == RUNNER_BUSY) {
        return;
    }
    if (call->problem[0] == '\0' && state == RUNNER_GONE) {
        snprintf(call->problem, sizeof call->problem,
                 "its helper process has exited: restart the node");
    } else if (call->problem[0] == '\0') {
        ending_tell(call, status);
    }
    handle_close((uv_handle_t *)ended);
    handle_close((uv_handle_t *)&node->pusher.input);
}

/* A program that ends well without having read everything has said that it has all it wants. */
static void input_written(uv_write_t *write, int status)
{
    struct node *node = write->data;
    (void)status;
    handle_close((uv_handle_t *)&node->pusher.input);
}

static void patience_over(uv_timer_t *timer)
{
    struct node *node = timer->data;
    struct push_call *call = &node->pusher.call;
    snprintf(call->problem, sizeof call->problem, "it did not finish within %u s",
             PUSHER_TIMEOUT_MS / 1000u);
    runner_end(node->runner);
}

void push_command_stop(struct node *node)
{
    if (node->pusher.handing > 0 && node->runner != NULL) {
        runner_end(node->runner);
        handle_close((uv_handle_t *)&node->pusher.ended);
        handle_close((uv_handle_t *)&node->pusher.input);
    }
}

/* The end that is written to is the node's. False: errno says why. */
static bool program_begin(struct node *node)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return false;
    }
    bool is_begun = runner_begin(node->runner, ends[0]);
    close(ends[0]);
    if (!is_begun || uv_pipe_open(&node->pusher.input, ends[1]) != 0) {
        close(ends[1]);
        return false;
    }
    return true;
}

void push_command_run(struct node *node)
{
    struct pusher *pusher = &node->pusher;
    COLUMBA_ASSERT(node->runner != NULL);
    uv_pipe_init(&node->loop, &pusher->input, 0);
    uv_poll_init(&node->loop, &pusher->ended, node->runner->socket);
    pusher->ended.data = pusher->input.data = pusher->write.data = node;
    if (!program_begin(node)) {
        snprintf(pusher->call.problem, sizeof pusher->call.problem, "it cannot be started: %s",
                 strerror(errno));
        handle_close((uv_handle_t *)&pusher->ended);
        handle_close((uv_handle_t *)&pusher->input);
        return;
    }
    uv_poll_start(&pusher->ended, UV_READABLE | UV_DISCONNECT, runner_spoke);
    uv_timer_start(&pusher->patience, patience_over, PUSHER_TIMEOUT_MS, 0);
    uv_buf_t buffer = uv_buf_init(pusher->call.body, (unsigned)pusher->call.body_bytes);
    if (uv_write(&pusher->write, (uv_stream_t *)&pusher->input, &buffer, 1, input_written) != 0) {
        handle_close((uv_handle_t *)&pusher->input);
    }
}
