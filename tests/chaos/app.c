#include "tests/chaos/app.h"

#include <string.h>
#include <time.h>

/* So long an application does nothing between two calls, on average. */
#define THINKING_MS 60u
/* Shorter than the library's own, so that some outcomes stay unknown. */
#define TIMEOUT_MS 5000u

uint64_t app_now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000u + (uint64_t)now.tv_nsec / 1000000u;
}

bool app_open(struct app *app, size_t place, const char *contacts, uint64_t seed,
              struct app_notes *notes)
{
    struct columba_error_info error = {.code = COLUMBA_ERROR_OK};
    memset(app, 0, sizeof *app);
    app->place = place;
    app->user = crowd_users[place / CROWD_DEVICES];
    app->device = crowd_devices[place % CROWD_DEVICES];
    app->notes = notes;
    random_stream(&app->random, seed, STREAM_ACTOR + place);
    struct columba_options *options = columba_options_create();
    if (columba_options_set_contacts(options, contacts) != COLUMBA_ERROR_OK ||
        columba_options_set_timeout_ms(options, TIMEOUT_MS) != COLUMBA_ERROR_OK) {
        fprintf(stderr, "columba-chaos: %s\n", columba_options_error(options));
    } else {
        app->client = columba_client_create(options, &error);
    }
    columba_options_destroy(options);
    if (error.code != COLUMBA_ERROR_OK) {
        fprintf(stderr, "columba-chaos: %s\n", error.text);
    }
    return app->client != NULL;
}

void app_close(struct app *app)
{
    columba_session_destroy(app->session);
    columba_client_destroy(app->client);
    columba_future_destroy(app->call);
    columba_future_destroy(app->page);
    memset(app, 0, sizeof *app);
}

static void answered(struct columba_future *future, void *user)
{
    struct app *app = user;
    if (columba_future_code(future) == COLUMBA_ERROR_CANCELLED) {
        return; /* app_close destroys it */
    }
    app_note(app, future);
    columba_future_destroy(future);
    app->call = NULL;
    app->notes->calls++;
    app->next_ms = app_now_ms() + random_exponential(&app->random, THINKING_MS);
}

void app_step(struct app *app)
{
    if (app->call || app_now_ms() < app->next_ms) {
        return;
    }
    app->asked_ms = app_now_ms();
    app->call = app_ask(app);
    if (app->call) {
        columba_future_set_callback(app->call, answered, app);
    }
}

bool app_is_idle(const struct app *app)
{
    return !app->call;
}
