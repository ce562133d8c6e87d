#include "outbound/transfer_thread.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/assert.h"

struct transfer_thread {
    /* The owner's. */
    uv_async_t has_finished;
    uv_thread_t id;
    transfer_done *done;
    void *context;

    /* Shared. */
    pthread_mutex_t lock;
    struct list started;
    struct list finished;
    bool is_stopping;

    /* The thread's, while it runs. */
    uv_loop_t loop;
    uv_async_t has_started;
    uv_timer_t timer;
    CURLM *multi;
    struct list running;
    struct list watches;
};

struct socket_watch {
    struct list link;
    uv_poll_t poll;
    struct transfer_thread *thread;
    curl_socket_t socket;
};

/* ---- on the thread ---- */

static void transfer_finish(struct transfer_thread *thread, struct transfer *transfer,
                            CURLcode result)
{
    transfer->result = result;
    curl_multi_remove_handle(thread->multi, transfer->curl);
    list_remove(&transfer->link);
    pthread_mutex_lock(&thread->lock);
    list_append(&thread->finished, &transfer->link);
    pthread_mutex_unlock(&thread->lock);
    uv_async_send(&thread->has_finished);
}

static void transfers_run(struct transfer_thread *thread, curl_socket_t socket, int events)
{
    int left = 0;
    curl_multi_socket_action(thread->multi, socket, events, &left);
    const CURLMsg *message;
    while ((message = curl_multi_info_read(thread->multi, &left)) != NULL) {
        void *transfer = NULL;
        curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &transfer);
        COLUMBA_ASSERT(transfer != NULL && message->msg == CURLMSG_DONE);
        transfer_finish(thread, transfer, message->data.result);
    }
}

static void on_timer(uv_timer_t *timer)
{
    transfers_run(timer->data, CURL_SOCKET_TIMEOUT, 0);
}

static int timer_set(CURLM *multi, long timeout_ms, void *context)
{
    struct transfer_thread *thread = context;
    (void)multi;
    if (timeout_ms < 0) {
        uv_timer_stop(&thread->timer);
    } else {
        uv_timer_start(&thread->timer, on_timer, (uint64_t)timeout_ms, 0);
    }
    return 0;
}

static void on_ready(uv_poll_t *poll, int status, int events)
{
    const struct socket_watch *watch = poll->data;
    const int in = (events & UV_READABLE) != 0 ? CURL_CSELECT_IN : 0;
    const int out = (events & UV_WRITABLE) != 0 ? CURL_CSELECT_OUT : 0;
    /* After an error libcurl has to read: only then does it replace a stale connection. */
    transfers_run(watch->thread, watch->socket, status < 0 ? CURL_CSELECT_IN : in | out);
}

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void watch_close(struct socket_watch *watch)
{
    list_remove(&watch->link);
    uv_close((uv_handle_t *)&watch->poll, on_closed);
}

static struct socket_watch *watch_create(struct transfer_thread *thread, curl_socket_t socket)
{
    struct socket_watch *watch = calloc(1, sizeof(*watch));
    if (watch == NULL || uv_poll_init_socket(&thread->loop, &watch->poll, socket) != 0) {
        free(watch);
        return NULL;
    }
    watch->poll.data = watch;
    watch->thread = thread;
    watch->socket = socket;
    list_append(&thread->watches, &watch->link);
    curl_multi_assign(thread->multi, socket, watch);
    return watch;
}

/* The transfer of a socket that cannot be watched times out. */
static int watch_set(CURL *curl, curl_socket_t socket, int what, void *context, void *assigned)
{
    struct socket_watch *watch = assigned;
    (void)curl;
    if (watch == NULL && what != CURL_POLL_REMOVE) {
        watch = watch_create(context, socket);
    }
    if (watch != NULL && what == CURL_POLL_REMOVE) {
        watch_close(watch);
    } else if (watch != NULL) {
        const int in = (what & CURL_POLL_IN) != 0 ? UV_READABLE : 0;
        const int out = (what & CURL_POLL_OUT) != 0 ? UV_WRITABLE : 0;
        uv_poll_start(&watch->poll, in | out, on_ready);
    }
    return 0;
}

static void on_started(uv_async_t *async)
{
    struct transfer_thread *thread = async->data;
    struct list started;
    list_init(&started);
    pthread_mutex_lock(&thread->lock);
    const bool is_stopping = thread->is_stopping;
    list_move_all(&started, &thread->started);
    pthread_mutex_unlock(&thread->lock);
    if (is_stopping) {
        uv_stop(&thread->loop);
        return;
    }
    while (!list_is_empty(&started)) {
        struct transfer *transfer = container_of(started.next, struct transfer, link);
        list_remove(&transfer->link);
        list_append(&thread->running, &transfer->link);
        curl_easy_setopt(transfer->curl, CURLOPT_PRIVATE, transfer);
        if (curl_multi_add_handle(thread->multi, transfer->curl) != CURLM_OK) {
            transfer_finish(thread, transfer, CURLE_OUT_OF_MEMORY);
        }
    }
}

static void thread_run(void *context)
{
    struct transfer_thread *thread = context;
    uv_run(&thread->loop, UV_RUN_DEFAULT);
}

/* ---- on the owner's loop ---- */

static void on_finished(uv_async_t *async)
{
    struct transfer_thread *thread = async->data;
    struct list finished;
    list_init(&finished);
    pthread_mutex_lock(&thread->lock);
    list_move_all(&finished, &thread->finished);
    pthread_mutex_unlock(&thread->lock);
    /* Once `done` has destroyed the thread, the other transfers may have been freed. */
    while (!uv_is_closing((uv_handle_t *)async) && !list_is_empty(&finished)) {
        struct transfer *transfer = container_of(finished.next, struct transfer, link);
        list_remove(&transfer->link);
        thread->done(thread->context, transfer);
    }
}

void transfer_thread_start(struct transfer_thread *thread, struct transfer *transfer)
{
    COLUMBA_ASSERT(transfer->curl != NULL && !thread->is_stopping);
    pthread_mutex_lock(&thread->lock);
    list_append(&thread->started, &transfer->link);
    pthread_mutex_unlock(&thread->lock);
    uv_async_send(&thread->has_started);
}

/* While the thread does not run. */
static void loop_clear(struct transfer_thread *thread)
{
    list_for_each(link, &thread->running)
    {
        curl_multi_remove_handle(thread->multi, container_of(link, struct transfer, link)->curl);
    }
    curl_multi_cleanup(thread->multi);
    list_for_each_safe(link, &thread->watches)
    {
        watch_close(container_of(link, struct socket_watch, link));
    }
    uv_close((uv_handle_t *)&thread->timer, NULL);
    uv_close((uv_handle_t *)&thread->has_started, NULL);
    uv_run(&thread->loop, UV_RUN_DEFAULT);
    const int error = uv_loop_close(&thread->loop);
    COLUMBA_ASSERT(error == 0);
}

/* A loop opens the descriptor for its async handles when it is initialised. */
static void async_init(struct transfer_thread *thread, uv_loop_t *loop, uv_async_t *async,
                       uv_async_cb callback)
{
    const int error = uv_async_init(loop, async, callback);
    COLUMBA_ASSERT(error == 0);
    async->data = thread;
}

static bool loop_init(struct transfer_thread *thread, uint64_t connections_max)
{
    thread->multi = curl_multi_init();
    if (thread->multi == NULL || uv_loop_init(&thread->loop) != 0) {
        curl_multi_cleanup(thread->multi);
        return false;
    }
    async_init(thread, &thread->loop, &thread->has_started, on_started);
    uv_timer_init(&thread->loop, &thread->timer);
    thread->timer.data = thread;
    list_init(&thread->running);
    list_init(&thread->watches);
    curl_multi_setopt(thread->multi, CURLMOPT_MAXCONNECTS, (long)connections_max);
    curl_multi_setopt(thread->multi, CURLMOPT_SOCKETFUNCTION, watch_set);
    curl_multi_setopt(thread->multi, CURLMOPT_SOCKETDATA, thread);
    curl_multi_setopt(thread->multi, CURLMOPT_TIMERFUNCTION, timer_set);
    curl_multi_setopt(thread->multi, CURLMOPT_TIMERDATA, thread);
    return true;
}

struct transfer_thread *transfer_thread_create(uv_loop_t *loop, uint64_t connections_max,
                                               transfer_done *done, void *context)
{
    struct transfer_thread *thread = malloc(sizeof(*thread));
    if (thread == NULL) {
        return NULL;
    }
    *thread = (struct transfer_thread){
        .done = done, .context = context, .lock = PTHREAD_MUTEX_INITIALIZER};
    list_init(&thread->started);
    list_init(&thread->finished);
    if (!loop_init(thread, connections_max)) {
        free(thread);
        return NULL;
    }
    if (uv_thread_create(&thread->id, thread_run, thread) != 0) {
        loop_clear(thread);
        free(thread);
        return NULL;
    }
    async_init(thread, loop, &thread->has_finished, on_finished);
    return thread;
}

void transfer_thread_destroy(struct transfer_thread *thread)
{
    pthread_mutex_lock(&thread->lock);
    thread->is_stopping = true;
    pthread_mutex_unlock(&thread->lock);
    uv_async_send(&thread->has_started);
    uv_thread_join(&thread->id);
    loop_clear(thread);
    pthread_mutex_destroy(&thread->lock);
    uv_close((uv_handle_t *)&thread->has_finished, on_closed);
}
