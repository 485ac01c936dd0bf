# SPDX-License-Identifier: MIT
"""Makes the calls of a test with a Python client. wire.py describes the protocol.

    driver.py Client|AsyncClient"""
import asyncio
import itertools
import sys
import threading
import traceback
from collections.abc import AsyncIterator
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

import aryavarth
import wire

handles: dict[int, Any] = {}
callbacks: dict[int, Future] = {}
output = threading.Lock()


class CallbackFailed(Exception):
    pass


def describe(error: BaseException) -> dict[str, Any]:
    if isinstance(error, (aryavarth.AryavarthError, CallbackFailed)):
        kind = type(error).__name__
    else:
        kind = "misuse" if isinstance(error, (TypeError, ValueError)) else "foreign"
    shown = f"{error!r} {vars(error)}\n" + "".join(traceback.format_exception(error))
    return {"kind": kind, "shown": shown} | {
        name: getattr(error, name, None)
        for name in ("status", "problem", "details", "retry_after", "expires")}


def to_change(fields: dict[str, Any]) -> Any:
    kind = next(iter(fields))
    return getattr(aryavarth, kind.title())(fields.pop(kind), **fields)


def to_bytes(chunk: bytes | int) -> bytes:
    return b"x" * chunk if isinstance(chunk, int) else chunk


class Call:
    def __init__(self, id: int, target: int, name: str, args: list, options: dict) -> None:
        self.id, self.target, self.name = id, handles.get(target), name
        self.args, self.options = args, options

    def send(self, **message: Any) -> None:
        with output:
            print(wire.encode({"id": self.id, **message}), end="", flush=True)

    def finish(self, outcome: Future) -> None:
        if error := outcome.exception():
            self.send(error=describe(error))
        else:
            self.send(result=outcome.result())

    def keep(self, value: Any) -> int:
        handles[self.id] = value
        return self.id

    def call_back(self, *args: Any) -> Future:
        future = callbacks[self.id] = Future()
        self.send(callback=args)
        return future

    def invoke(self, *more: Any) -> Any:
        return getattr(self.target, self.name)(*self.args, *more, **self.options)

    def run_common(self) -> Any:
        """The calls that both clients spell alike, apart from `await`."""
        match self.name:
            case "connect":
                return self.keep(getattr(aryavarth, sys.argv[1])(**self.options))
            case "show":
                return f"{self.target} {self.target!r} {vars(self.target)}"
            case "transaction":
                return self.target.transaction(list(map(to_change, *self.args)), **self.options)
            case "list" | "history" | "log" | "watch":
                return self.keep(self.invoke())
            case "held" | "fencing_token":
                return getattr(self.target, self.name)
            case "lost":
                return self.target.lost.is_set()
        return self.invoke()

    def run(self) -> Any:
        def call_back(*args: Any) -> Any:
            return self.call_back(*args).result()

        match self.name:
            case "take":
                return list(itertools.islice(self.target, *self.args))
            case "gaps":
                gaps: list = []
                list(self.target.log(*self.args, on_partial=gaps.append, **self.options))
                return gaps
            case "update":
                return self.invoke(call_back)
            case "set_stream":
                return self.invoke(map(to_bytes, iter(call_back, None)))
            case "get_stream":
                with self.invoke() as chunks:
                    for chunk in chunks or ():
                        call_back(chunk)
                    return chunks is not None
            case "lock":
                with self.invoke() as lock:
                    return call_back(self.keep(lock))
        return self.run_common()

    async def run_async(self) -> Any:
        async def call_back(*args: Any) -> Any:
            return await asyncio.shield(asyncio.wrap_future(self.call_back(*args)))

        async def source() -> AsyncIterator[bytes]:
            while (chunk := await call_back()) is not None:
                yield to_bytes(chunk)

        match self.name:
            case "close":
                return await self.target.aclose()
            case "take":
                items = []
                while len(items) != self.args[0] and (item := await anext(self.target, None)):
                    items.append(item)
                return items
            case "gaps":
                gaps: list = []
                async for _ in self.target.log(*self.args, on_partial=gaps.append, **self.options):
                    pass
                return gaps
            case "update":
                return await self.invoke(call_back)
            case "set_stream":
                return await self.invoke(source())
            case "get_stream":
                async with self.invoke() as chunks:
                    if chunks is not None:
                        async for chunk in chunks:
                            await call_back(chunk)
                    return chunks is not None
            case "lock":
                async with self.invoke() as lock:
                    return await call_back(self.keep(lock))
        result = self.run_common()
        return await result if asyncio.iscoroutine(result) else result


def main() -> None:
    threads, loop = ThreadPoolExecutor(1000), asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, daemon=True).start()
    for message in map(wire.decode, sys.stdin):
        if "name" in message:
            call = Call(**message)
            outcome = (threads.submit(call.run) if sys.argv[1] == "Client"
                       else asyncio.run_coroutine_threadsafe(call.run_async(), loop))
            outcome.add_done_callback(call.finish)
        elif "error" in message:
            callbacks.pop(message["id"]).set_exception(CallbackFailed())
        else:
            callbacks.pop(message["id"]).set_result(message["result"])


if __name__ == "__main__":
    main()
