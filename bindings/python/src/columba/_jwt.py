"""Supplies a client with JWTs from a function of the application."""

import asyncio
import contextlib
import inspect
import threading
from collections.abc import Callable

from ._driver import Driver, log
from ._native import CData, c_string, ffi, lib, to_error

Jwt = str | Callable[[], str]


async def set_jwt(client: CData, jwt: str) -> None:
    info = ffi.new("struct columba_error_info *")
    if lib.columba_client_set_jwt(client, c_string(jwt), info):
        raise to_error(info)


def first_jwt(jwt: Jwt | None, *, needs_claims: bool = False) -> str | None:
    """A function is called only if the claims are needed, because it may need the network."""
    if inspect.iscoroutinefunction(jwt):
        raise TypeError("jwt must be a string or a plain function; it is called in a thread")
    if callable(jwt):
        return jwt() if needs_claims else None
    return jwt


def supply_jwts(driver: Driver, fetch: Callable[[], str]) -> None:
    """Calls `fetch` in a thread whenever the library asks, which it repeats after a failure."""
    fetching = threading.Lock()

    def renew(loop: asyncio.AbstractEventLoop | None) -> None:
        try:
            jwt = fetch()
            operation = driver.run(lambda: set_jwt(driver.client, jwt))
            if loop is not None:
                asyncio.run_coroutine_threadsafe(operation, loop).result(timeout=60)
        except Exception:
            if driver.is_open:
                log.exception("cannot renew the JWT")
        finally:
            fetching.release()

    def on_needed(_client: CData, _user: CData) -> None:
        loop = None
        with contextlib.suppress(RuntimeError):
            loop = asyncio.get_running_loop()
        if fetching.acquire(blocking=False):
            threading.Thread(target=renew, args=[loop], name="columba-jwt", daemon=True).start()

    callback = ffi.callback("columba_jwt_callback", on_needed)
    lib.columba_client_set_jwt_callback(driver.client, callback, ffi.NULL)
    driver.resources.callback(lambda _: None, callback)  # it must live as long as the client
