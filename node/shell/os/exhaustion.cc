#include "node/shell/os/exhaustion.h"

#include <exception>
#include <new>
#include <system_error>

static void (*exhausted)(void);
static std::terminate_handler otherwise;

static bool is_exhaustion()
{
    if (std::current_exception() == nullptr) {
        return false;
    }
    try {
        throw;
    } catch (const std::bad_alloc &) {
        return true;
    } catch (const std::system_error &error) {
        return error.code() == std::errc::resource_unavailable_try_again ||
               error.code() == std::errc::not_enough_memory;
    } catch (...) {
        return false;
    }
}

static void terminating()
{
    if (is_exhaustion()) {
        exhausted();
    }
    otherwise();
}

void exhaustion_watch(void (*handler)(void))
{
    exhausted = handler;
    otherwise = std::set_terminate(terminating);
}
