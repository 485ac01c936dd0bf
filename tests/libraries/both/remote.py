# SPDX-License-Identifier: MIT
"""The test's side of wire.py: proxies that give all clients one interface.

It is that of the Python client, with dictionaries for its classes. `lock`, `get_stream` and
`set_stream` take a function as the last argument, as `update` does. The variables NODE and PYTHON
name other runtimes for the drivers."""
import base64
import functools
import itertools
import os
import pathlib
import queue
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from typing import Any

import wire
from failures import PATIENCE_SECONDS
from preloads import TOP

HERE = pathlib.Path(__file__).parent
PYTHON = os.environ.get("PYTHON", sys.executable)
COMMANDS = {"JavaScript": [os.environ.get("NODE", "node"), HERE / "driver.mjs"],
            "Client": [PYTHON, HERE / "driver.py", "Client"],
            "AsyncClient": [PYTHON, HERE / "driver.py", "AsyncClient"]}
# Each token of a client contains this text. No error may show it.
SECRET = "s3cret-t0ken"


def check_secrecy(shown: str) -> None:
    for form in SECRET, base64.b64encode(f"me:{SECRET}".encode()).decode():
        assert form not in shown, f"the token is in {shown}"


class Raised(Exception):
    """An error of a client. `kind` is its class, "misuse" for a wrong argument, or "foreign"."""

    def __init__(self, fields: dict[str, Any]) -> None:
        super().__init__(f"{fields['kind']}: {fields['shown']}")
        vars(self).update(fields)
        check_secrecy(fields["shown"])


class Driver:
    def __init__(self, name: str, env: dict[str, str]) -> None:
        self.name, self.ids, self.input = name, itertools.count(1), threading.Lock()
        self.inboxes: dict[int, queue.SimpleQueue] = {}
        self.process = subprocess.Popen(
            COMMANDS[name], stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8",
            env=env | {"PYTHONPATH": str(TOP / "clients/python"),
                       "NODE_EXTRA_CA_CERTS": env.get("ARYAVARTH_TLS_CA", "")})
        threading.Thread(target=self.receive, daemon=True).start()

    def __enter__(self) -> "Driver":
        return self

    def __exit__(self, kind: type | None, *_: Any) -> None:
        """A timer, thread or connection that a client has left must not keep its program alive."""
        try:
            if kind is None:
                self.process.stdin.close()
                assert self.process.wait(PATIENCE_SECONDS) == 0, f"{self.name} has crashed"
        finally:
            self.process.kill()

    def receive(self) -> None:
        for message in map(wire.decode, self.process.stdout):
            if inbox := self.inboxes.get(message["id"]):
                inbox.put(message)
        for inbox in list(self.inboxes.values()):
            inbox.put({"error": {"kind": "foreign", "shown": "the driver has ended"}})

    def send(self, **message: Any) -> None:
        with self.input:
            print(wire.encode(message), end="", file=self.process.stdin, flush=True)

    def call(self, target: int, name: str, *args: Any, **options: Any) -> Any:
        """If the function among ARGS raises, and the client passes that on, so does this call."""
        number, failure = next(self.ids), None
        inbox = self.inboxes[number] = queue.SimpleQueue()
        self.send(id=number, target=target, name=name, options=options,
                  args=[one for one in args if not callable(one)])
        try:
            while "callback" in (message := inbox.get(timeout=PATIENCE_SECONDS)):
                try:
                    self.send(id=number, result=args[-1](*message["callback"]))
                except Exception as error:
                    failure = error
                    self.send(id=number, error=True)
        except queue.Empty:
            raise AssertionError(f"{name} of {self.name} does not return") from None
        finally:
            del self.inboxes[number]
        error = message.get("error")
        if failure:
            assert error and error["kind"] == "CallbackFailed", f"{message} hides {failure!r}"
            raise failure
        if error:
            raise Raised(error)
        return message["result"]

    def connect(self, **options: Any) -> "Remote":
        return Remote(self, self.call(0, "connect", **options))


class Remote:
    """A client, an iterator or a lock in a driver."""

    def __init__(self, driver: Driver, handle: int) -> None:
        self.driver, self.call = driver, functools.partial(driver.call, handle)
        self.iterators: list[Remote] = []

    def __getattr__(self, name: str) -> Callable[..., Any]:
        is_iterator = name in ("list", "history", "log", "watch")
        return functools.partial(self.iterate if is_iterator else self.call, name)

    def __iter__(self) -> Iterator[dict[str, Any]]:
        """Not for a watch, which has no end."""
        return iter(self.take(None))

    def next(self) -> dict[str, Any]:
        return self.take(1)[0]

    def iterate(self, *args: Any, **options: Any) -> "Remote":
        self.iterators.append(Remote(self.driver, self.call(*args, **options)))
        return self.iterators[-1]

    def lock(self, key: str, body: Callable[["Remote"], Any], **options: Any) -> Any:
        return self.call("lock", key, lambda handle: body(Remote(self.driver, handle)), **options)

    def close(self) -> None:
        for iterator in self.iterators:
            iterator.close()
        self.call("close")
