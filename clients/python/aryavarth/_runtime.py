# SPDX-License-Identifier: MIT
"""Concurrency with threads or with asyncio, behind one interface.

The rest of the package is written once, as coroutines that wait only through a Runtime or a
Connection. With threads, these block and never suspend. So `finish` needs no event loop."""
import asyncio
import os
import queue
import sys
import threading
import time
from collections import OrderedDict
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable, Generator
from contextlib import suppress
from typing import Any, Generic, Protocol, TypeVar
from weakref import WeakValueDictionary

T = TypeVar("T")
Inbox = queue.SimpleQueue[Callable[[], Awaitable[None]]]
IDLE_THREAD_SECONDS = 1
SLOTS = 64


def now() -> float:
    """A lease also runs out while this machine is suspended."""
    if sys.platform == "linux":
        return time.clock_gettime(time.CLOCK_BOOTTIME)
    return time.monotonic()


def finish(work: Awaitable[T]) -> T:
    try:
        work.__await__().send(None)
    except StopIteration as stop:
        result: T = stop.value
        return result
    raise TypeError("Client cannot wait for asyncio; use AsyncClient")


def iterate(items: AsyncIterator[T]) -> Generator[T, None, None]:
    try:
        while True:
            # An event loop in this thread must not adopt ITEMS, and close it when the loop ends.
            hooks = sys.get_asyncgen_hooks()
            try:
                sys.set_asyncgen_hooks(None, None)
                item = finish(anext(items))
            except StopAsyncIteration:
                return
            finally:
                sys.set_asyncgen_hooks(*hooks)
            yield item
    finally:
        if isinstance(items, AsyncGenerator):
            finish(items.aclose())


class Flag(Protocol):
    """An event, for one waiter."""

    def set(self) -> None: ...

    async def wait(self, seconds: float) -> bool: ...


class Runtime(Protocol):
    def flag(self) -> Flag: ...

    def start(self, work: Callable[[], Awaitable[None]]) -> Callable[[], object]:
        """Runs WORK in the background. Returns a function that cancels it, if that is possible."""

    def owner(self) -> object:
        """Identifies the callers that may share a connection."""

    def slots(self, name: str = "", count: int = SLOTS) -> "Slots | None":
        """Limits the concurrent requests that share NAME. None: the number of threads does."""


async def sleep(runtime: Runtime, seconds: float) -> None:
    await runtime.flag().wait(seconds)


class Job(Generic[T]):
    """Work in the background. Its caller stays free to ping, to time out, or to be interrupted."""
    _result: T

    def __init__(self, runtime: Runtime, work: Callable[[], Awaitable[T]]) -> None:
        self.done = runtime.flag()
        self._error: Exception | None = None
        self.cancel = runtime.start(lambda: self._run(work))

    async def _run(self, work: Callable[[], Awaitable[T]]) -> None:
        try:
            self._result = await work()
        except Exception as error:
            self._error = error
        self.done.set()

    def result(self) -> T:
        if self._error:
            raise self._error
        return self._result


class _ThreadFlag:
    """Cheaper than threading.Event."""

    def __init__(self) -> None:
        self._is_set = False
        self._wakeups: queue.SimpleQueue[None] = queue.SimpleQueue()

    def set(self) -> None:
        self._is_set = True
        self._wakeups.put(None)

    async def wait(self, seconds: float) -> bool:
        if not self._is_set:
            with suppress(queue.Empty):
                self._wakeups.get(timeout=max(0, seconds))
        return self._is_set


class Threads:
    """An unbounded pool of daemon threads. ThreadPoolExecutor would hang after a fork, and a hung
    name lookup in it would delay the exit."""
    # By process, as a child has none of its parent's threads. A hook of os.register_at_fork would
    # not do: uWSGI forks without running the hooks.
    _idle: dict[int, list[Inbox]] = {}

    def flag(self) -> Flag:
        return _ThreadFlag()

    def start(self, work: Callable[[], Awaitable[None]]) -> Callable[[], object]:
        if (idle := self._idle.get(os.getpid())) is None:
            self._idle.clear()  # a descendant may get the ID of a process that has ended
            idle = self._idle[os.getpid()] = []
        try:
            inbox = idle.pop()
        except IndexError:
            inbox = queue.SimpleQueue()
            threading.Thread(target=self._serve, args=[inbox, idle], name="aryavarth",
                             daemon=True).start()
        inbox.put(work)
        return lambda: None

    def _serve(self, inbox: Inbox, idle: list[Inbox]) -> None:
        while True:
            try:
                finish(inbox.get(timeout=IDLE_THREAD_SECONDS)())
                idle.append(inbox)
            except queue.Empty:
                with suppress(ValueError):  # a caller has just taken this thread
                    idle.remove(inbox)
                    return

    def owner(self) -> object:
        return os.getpid()

    def slots(self, name: str = "", count: int = SLOTS) -> None:
        return None


class _TaskFlag:
    def __init__(self) -> None:
        self._is_set = False
        self._wakeup = asyncio.Event()

    def set(self) -> None:
        self._is_set = True
        self._wakeup.set()

    async def wait(self, seconds: float) -> bool:
        if not self._is_set:
            self._wakeup.clear()
            timer = asyncio.get_running_loop().call_later(seconds, self._wakeup.set)
            try:
                await self._wakeup.wait()
            finally:
                timer.cancel()
        return self._is_set


class Slots:
    """A semaphore with a timeout. Without it, one `gather` takes all of a server's connections."""

    def __init__(self, count: int) -> None:
        self._free = count
        self._waiting: OrderedDict[Flag, bool] = OrderedDict()

    async def acquire(self, seconds: float) -> bool:
        if self._free:
            self._free -= 1
            return True
        flag, end, is_ours = _TaskFlag(), now() + seconds, False
        self._waiting[flag] = True
        try:
            is_ours = await flag.wait(seconds) and now() < end
        finally:
            if not self._waiting.pop(flag, False) and not is_ours:
                self.release()
        return is_ours

    def release(self) -> None:
        if self._waiting:
            self._waiting.popitem(last=False)[0].set()
        else:
            self._free += 1


class Tasks:
    def __init__(self) -> None:
        # By event loop and name. A semaphore that no call refers to is wholly free, and can go.
        self._slots: WeakValueDictionary[object, Slots] = WeakValueDictionary()
        self._tasks: set[asyncio.Task[Any]] = set()  # the loop has only weak references

    def flag(self) -> Flag:
        return _TaskFlag()

    def start(self, work: Callable[[], Awaitable[None]]) -> Callable[[], object]:
        task = asyncio.ensure_future(work())
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task.cancel

    def owner(self) -> object:
        with suppress(RuntimeError):  # the garbage collector may run outside a loop
            return os.getpid(), asyncio.get_running_loop()
        return None

    def slots(self, name: str = "", count: int = SLOTS) -> Slots:
        return self._slots.setdefault((asyncio.get_running_loop(), name), Slots(count))

    async def settle(self) -> None:
        """Lets the tasks of a closed client end."""
        loop = asyncio.get_running_loop()
        if tasks := [task for task in list(self._tasks) if task.get_loop() is loop]:
            await asyncio.wait(tasks, timeout=1)
