"""Gives each operation a blocking and an asyncio form, with exact types for both."""

import functools
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator
from typing import Any, Concatenate, Protocol, Self, cast, overload

from ._driver import Driver, LoopDriver, ThreadDriver


class Resource:
    _driver_type: type[Driver]
    _driver: Driver

    async def _drain(self) -> None:
        """Finishes pending work before closing."""


class Blocking(Resource):
    _driver_type: type[Driver] = ThreadDriver

    def close(self) -> None:
        """Closes connections and files. Calls that wait in other threads raise CANCELLED."""
        try:
            if self._driver.is_open:
                self._driver.run(self._drain)
        finally:
            self._driver.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class Async(Resource):
    _driver_type: type[Driver] = LoopDriver

    async def close(self) -> None:
        """Closes connections and files. Calls that wait in other tasks raise CANCELLED."""
        try:
            if self._driver.is_open:
                await self._driver.run(self._drain)
        finally:
            self._driver.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


class Operation[**P, T](Protocol):
    @overload
    def __get__(self, instance: Blocking, owner: Any) -> Callable[P, T]: ...
    @overload
    def __get__(self, instance: Async, owner: Any) -> Callable[P, Coroutine[Any, Any, T]]: ...


class Stream[**P, T](Protocol):
    @overload
    def __get__(self, instance: Blocking, owner: Any) -> Callable[P, Iterator[T]]: ...
    @overload
    def __get__(self, instance: Async, owner: Any) -> Callable[P, AsyncIterator[T]]: ...


def operation[**P, T](
    method: Callable[Concatenate[Any, P], Coroutine[Any, Any, T]],
) -> Operation[P, T]:
    @functools.wraps(method)
    def call(self: Resource, *args: Any, **kwargs: Any) -> Any:
        return self._driver.run(lambda: method(self, *args, **kwargs))

    return cast("Operation[P, T]", call)


def stream[**P, T](method: Callable[Concatenate[Any, P], AsyncIterator[T]]) -> Stream[P, T]:
    """The generator must not call the library in a `finally` around a yield: that runs unlocked."""

    @functools.wraps(method)
    def call(self: Resource, *args: Any, **kwargs: Any) -> Any:
        return self._driver.iterate(method(self, *args, **kwargs))

    return cast("Stream[P, T]", call)


def shared_stream[**P, T](method: Callable[Concatenate[Any, P], AsyncIterator[T]]) -> Stream[P, T]:
    """A stream whose generators divide the items among themselves, so threads can share it."""

    @functools.wraps(method)
    def call(self: Resource, *args: Any, **kwargs: Any) -> Any:
        return self._driver.share(lambda: method(self, *args, **kwargs))

    return cast("Stream[P, T]", call)
