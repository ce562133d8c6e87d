"""Drives a C client from a background thread or from an asyncio loop.

Every operation is written once, as a coroutine that awaits only its driver. With ThreadDriver these
awaits block instead of suspending, so the coroutine finishes in its first step.
"""

import abc
import asyncio
import contextlib
import logging
import math
import os
import select
import threading
import time
from collections.abc import AsyncIterator, Callable, Coroutine, Generator, Iterator
from typing import Any

from ._native import CData, Error, ffi, lib, to_error, to_optional_uuid, to_str

log = logging.getLogger("columba")


class PerThread[T](Iterator[T]):
    """An iterator that threads can share: each advances a generator of its own."""

    def __init__(self, create: Callable[[], Generator[T]]) -> None:
        self._create = create
        self._generators = {threading.current_thread(): create()}  # checks the arguments now
        self._closed = False

    def __next__(self) -> T:
        if self._closed:
            raise StopIteration
        thread = threading.current_thread()
        if thread not in self._generators:
            self._generators[thread] = self._create()
        return next(self._generators[thread])

    def close(self) -> None:
        self._closed = True
        self._generators.clear()


class Driver(abc.ABC):
    def __init__(self, client: CData) -> None:
        self.client = client
        self.resources = contextlib.ExitStack()
        self.resources.callback(lib.columba_client_destroy, client)
        self._fd = lib.columba_fd(client)
        self._pid = os.getpid()
        self._closed = False
        self._owned: dict[CData, CData] = {}
        self._abandoned: list[CData] = []

    @abc.abstractmethod
    def start(self) -> None:
        """Begins to dispatch. From then on, only operations may use the client."""

    @abc.abstractmethod
    def run(self, operation: Callable[[], Coroutine[Any, Any, Any]]) -> Any:
        """Returns the operation's result, or a coroutine that yields it."""

    @abc.abstractmethod
    def iterate(self, stream: AsyncIterator[Any]) -> Any:
        """Returns an iterator of the driver's kind. It never reads ahead."""

    def share(self, create: Callable[[], AsyncIterator[Any]]) -> Any:
        """Like iterate, for streams that divide their items among themselves."""
        return self.iterate(create())

    @abc.abstractmethod
    def caller(self) -> object:
        """The thread or task that runs the current operation."""

    @abc.abstractmethod
    def notify(self) -> None:
        """Makes every `until` check its condition again."""

    @abc.abstractmethod
    def close(self) -> None:
        """Releases the resources. Waiting operations fail with CANCELLED."""

    @abc.abstractmethod
    async def _wait(self, future: CData, timeout: float | None) -> None:
        """Waits until `future` is done or, for None, for a dispatch. It may return earlier."""

    def finalize(self) -> None:
        """Closes for the garbage collector, which runs on any thread and at any moment."""
        self.close()

    @property
    def is_open(self) -> bool:
        return not self._closed and self._pid == os.getpid()

    def _check_open(self) -> None:
        if self._closed:
            raise Error("CANCELLED", "the client is closed")
        if not self.is_open:
            raise Error("INVALID", "the client belongs to the parent process: create one here")

    @contextlib.contextmanager
    def owning(self, handle: CData, destroy: CData) -> Iterator[None]:
        """For a stream, which may be dropped on any thread: a later dispatch frees the handle."""
        self._owned[handle] = destroy
        try:
            yield
        finally:
            self._abandoned.append(handle)

    def _release(self) -> None:
        for handle, destroy in self._owned.items():
            destroy(handle)
        self.resources.close()

    def _dispatch(self) -> list[CData]:
        """Returns the futures that have completed."""
        while self._abandoned:
            handle = self._abandoned.pop()
            self._owned.pop(handle)(handle)
        lib.columba_dispatch(self.client, 0)
        event = ffi.new("struct columba_event *")
        done = []
        while lib.columba_event_next(self.client, event):
            if event.type == lib.COLUMBA_EVENT_DONE:
                done.append(event.future)
            elif event.type == lib.COLUMBA_EVENT_NODE_DOWN:
                log.info("%s", to_str(event.text))
        return done

    async def result[T](self, future: CData, copy: Callable[[CData], T],
                        timeout: float = math.inf) -> T:
        """Waits for a C future, copies its result and destroys it, also after a TimeoutError."""
        deadline = time.monotonic() + timeout
        try:
            while not lib.columba_future_is_done(future):
                if (left := deadline - time.monotonic()) <= 0:
                    raise TimeoutError
                await self._wait(future, None if left == math.inf else left)
                self._check_open()
            if lib.columba_future_code(future):
                error = to_error(lib.columba_future_error(future))
                error.message_id = to_optional_uuid(lib.columba_future_message(future))
                error.stamp = lib.columba_future_stamp(future) or None
                raise error
            return copy(future)
        finally:
            lib.columba_future_destroy(future)

    async def until(self, condition: Callable[[], object], timeout: float | None) -> bool:
        """Returns False if the condition still does not hold after `timeout` seconds."""
        start = time.monotonic()
        while not condition():
            left = None if timeout is None else start + timeout - time.monotonic()
            if left is not None and not left > 0:
                return False
            await self._wait(None, left)
            self._check_open()
        return True

    async def sleep(self, seconds: float) -> None:
        await self.until(lambda: False, seconds)


class ThreadDriver(Driver):
    """One lock guards the C client. An operation holds it except while it waits."""

    def __init__(self, client: CData) -> None:
        super().__init__(client)
        self._lock = threading.RLock()  # entered directly, so that Ctrl-C cannot leave it held
        self._dispatched = threading.Condition(self._lock)
        self._callers: list[threading.Thread] = []
        self._thread = threading.Thread(target=self._serve, name="columba", daemon=True)

    def start(self) -> None:
        self._thread.start()

    def _serve(self) -> None:
        poller = select.poll()
        poller.register(self._fd, select.POLLIN)
        while True:
            poller.poll()
            with self._lock:
                self._dispatched.notify_all()
                if self._closed:
                    self._release()
                    return
                self._dispatch()
                if self._closed:  # by the garbage collector, and its wake-up may be consumed
                    lib.columba_wake(self.client)

    def run(self, operation: Callable[[], Any]) -> Any:
        self._check_open()  # after a fork, the lock may be held by a thread that is gone
        self._callers.append(threading.current_thread())
        try:
            with self._lock:
                self._check_open()
                operation().send(None)
        except StopIteration as finished:
            return finished.value
        finally:
            self._callers.remove(threading.current_thread())
        raise AssertionError("an operation awaited something other than its driver")

    def iterate[T](self, stream: AsyncIterator[T]) -> Generator[T]:
        with contextlib.suppress(StopAsyncIteration):
            while True:
                yield self.run(stream.__anext__)

    def share[T](self, create: Callable[[], AsyncIterator[T]]) -> Iterator[T]:
        return PerThread(lambda: self.iterate(create()))

    def caller(self) -> object:
        return threading.current_thread()

    def notify(self) -> None:
        if self.is_open:
            with self._lock:
                self._dispatched.notify_all()

    async def _wait(self, future: CData, timeout: float | None) -> None:
        self._dispatched.wait(timeout and min(timeout, 3600))  # it rejects very long ones

    def close(self) -> None:
        if not self.is_open:
            return
        with self._lock:
            if not self._closed:
                self._closed = True
                lib.columba_wake(self.client)
        # A signal handler or the garbage collector can get here with the lock held.
        if threading.current_thread() not in (self._thread, *self._callers):
            self._thread.join()


class LoopDriver(Driver):
    """Belongs to the first event loop that uses it, until that loop is closed."""

    def __init__(self, client: CData) -> None:
        super().__init__(client)
        self._loop: asyncio.AbstractEventLoop | None = None
        self._waiters: dict[CData, asyncio.Event] = {}

    def start(self) -> None:
        with contextlib.suppress(RuntimeError):  # no loop runs yet
            self._attach()

    def _attach(self) -> None:
        loop = asyncio.get_running_loop()
        if self._loop is None or self._loop.is_closed():
            self._loop = loop
            self._waiters.clear()
            loop.add_reader(self._fd, self._on_readable)
        elif self._loop is not loop:
            raise RuntimeError("this client belongs to another event loop: create one per loop")

    def _on_readable(self) -> None:
        for future in (*self._dispatch(), None):
            if waiter := self._waiters.pop(future, None):
                waiter.set()

    async def run(self, operation: Callable[[], Any]) -> Any:
        # Operations on a store may never wait, and a loop of them must not starve the dispatch.
        await asyncio.sleep(0)
        self._check_open()
        self._attach()
        return await operation()

    async def iterate[T](self, stream: AsyncIterator[T]) -> AsyncIterator[T]:
        with contextlib.suppress(StopAsyncIteration):
            while True:
                yield await self.run(stream.__anext__)

    def caller(self) -> object:
        return asyncio.current_task()

    def notify(self) -> None:
        if self.is_open and (waiter := self._waiters.pop(None, None)):
            waiter.set()

    async def _wait(self, future: CData, timeout: float | None) -> None:
        try:
            async with asyncio.timeout(timeout):
                await self._waiters.setdefault(future, asyncio.Event()).wait()
        except TimeoutError:
            pass
        finally:
            if future is not None:
                self._waiters.pop(future, None)

    def close(self) -> None:
        if not self.is_open:
            return
        self._closed = True
        if self._loop is not None and not self._loop.is_closed():
            self._loop.remove_reader(self._fd)
            for waiter in self._waiters.values():
                waiter.set()
        self._release()

    def finalize(self) -> None:
        if self._loop is not None and self._loop.is_running():
            self._loop.call_soon_threadsafe(self.close)
        else:
            self.close()
