# SPDX-License-Identifier: MIT
"""The protocol between a test and a driver, which is a process that makes the calls of one client.
Each message is a line of JSON. Calls run concurrently, and their messages share an `id`.

    to the driver    {id, target, name, args, options}   a call, with the names of Python
    from the driver  {id, callback: ARGS}                the client calls the test's function
    to the driver    {id, result} or {id, error}         that function has ended
    from the driver  {id, result} or {id, error}         the call has ended

A value that JSON lacks is {"$": KIND, "text": ...}. Clients, iterators and locks stay in the
driver. Their handle is the `id` of the call that made them, and the `target` of later calls."""
import base64
import dataclasses
import datetime
import json
from typing import Any

SAFE_INTEGER_MAX = 2**53 - 1
PARSERS = {"bytes": base64.b64decode, "int": int, "float": float, "set": set,
           "time": datetime.datetime.fromisoformat}


def tag(value: Any) -> Any:
    if value is None or isinstance(value, str):
        return value
    if dataclasses.is_dataclass(value):
        return {field.name: tag(getattr(value, field.name)) for field in dataclasses.fields(value)}
    if isinstance(value, dict):
        return {name: tag(member) for name, member in value.items()}
    if isinstance(value, (list, tuple)):
        return [tag(item) for item in value]
    if isinstance(value, bytes):
        return {"$": "bytes", "text": base64.b64encode(value).decode()}
    if isinstance(value, set):
        return {"$": "set", "text": "".join(value)}
    if isinstance(value, datetime.datetime):
        return {"$": "time", "text": value.isoformat()}
    if isinstance(value, (int, float)) and not abs(value) <= SAFE_INTEGER_MAX:
        return {"$": type(value).__name__, "text": json.dumps(value)}
    return value


def encode(message: dict[str, Any]) -> str:
    return json.dumps(tag(message)) + "\n"


def decode(line: str) -> dict[str, Any]:
    return json.loads(
        line, object_hook=lambda one: PARSERS[one["$"]](one["text"]) if "$" in one else one)
