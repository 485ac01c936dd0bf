# SPDX-License-Identifier: MIT
"""Converts between Python's values and stored bytes, by the rules of the JavaScript client."""
import io
import json
import re
import zlib
from collections.abc import Iterator
from typing import Any, NoReturn

from ._errors import DecodeError
from ._types import Format

TEXT, JSON, BYTES = "text/plain; charset=utf-8", "application/json", "application/octet-stream"
CHUNK_BYTES = 64 * 1024
COMPRESSED = ("gzip", "x-gzip", "deflate")
COMPRESSED_CHUNK_BYTES = 4096  # zlib copies the rest of its input at each step
# Lists and watches read the values of all users, so their decoding is bounded. Beyond these
# limits, one value would take gigabytes. Python itself limits the digits of an integer.
INFLATED_BYTES_MAX = 64 * 2 ** 20
JSON_BRACKETS_MAX = 2 ** 22


def _check_names(value: object) -> None:
    """json.dumps would silently turn the name 1 into "1"."""
    if isinstance(value, dict):
        if not all(isinstance(name, str) for name in value):
            raise TypeError("the keys of a dict must be str, to be stored as JSON")
        value = list(value.values())
    if isinstance(value, (list, tuple)):
        for item in value:
            _check_names(item)


def encode(value: object) -> tuple[bytes, str]:
    """Returns the bytes to store, and their Content-Type."""
    if isinstance(value, str):
        return value.encode(), TEXT
    if isinstance(value, (bytes, bytearray, memoryview)):
        return bytes(value), BYTES
    text = json.dumps(value, separators=(",", ":"), ensure_ascii=False, allow_nan=False)
    _check_names(value)
    # Python's escape of an unpaired surrogate is also that of JSON.
    return text.encode(errors="backslashreplace"), JSON


def format_of(type: str | None) -> Format:
    name, _, parameters = (type or "").lower().partition(";")
    name = name.strip()
    if name == JSON or name.endswith("+json"):
        return "json"
    charset = re.search(r'charset="?([^";\s]*)', parameters)
    is_utf8 = not charset or charset[1] in ("utf-8", "utf8", "us-ascii")
    return "text" if name.startswith("text/") and is_utf8 else "bytes"


def check_format(as_: Format | None) -> None:
    if as_ not in (None, "text", "json", "bytes"):
        raise ValueError('as_ must be "text", "json" or "bytes"')


class Inflater:
    """Decompresses gzip or deflate in bounded memory."""

    def __init__(self) -> None:
        self._member = zlib.decompressobj(zlib.MAX_WBITS | 32)

    def feed(self, data: bytes) -> Iterator[bytes]:
        for start in range(0, len(data), COMPRESSED_CHUNK_BYTES):
            yield from self._feed_chunk(data[start:start + COMPRESSED_CHUNK_BYTES])

    def _feed_chunk(self, data: bytes) -> Iterator[bytes]:
        while data:
            if self._member.eof:
                self._member = zlib.decompressobj(zlib.MAX_WBITS | 32)
            try:
                yield self._member.decompress(data, CHUNK_BYTES)
            except zlib.error:
                raise DecodeError("the value does not match its Content-Encoding") from None
            data = self._member.unused_data or self._member.unconsumed_tail

    def finish(self) -> None:
        if not self._member.eof:
            raise DecodeError("the compressed value is truncated")


def _inflate(data: bytes, is_bounded: bool) -> bytes:
    inflater, plain = Inflater(), io.BytesIO()
    for piece in inflater.feed(data):
        plain.write(piece)
        if is_bounded and plain.tell() > INFLATED_BYTES_MAX:
            raise DecodeError("it inflates beyond 64 MiB; read it with get")
    inflater.finish()
    return plain.getvalue()


def _refuse_constant(name: str) -> NoReturn:
    raise ValueError(f"JSON has no {name}")


_DECODER = json.JSONDecoder(parse_constant=_refuse_constant)


def decode(key: str, data: bytes, type: str | None, encoding: str | None,
           as_: Format | None, is_bounded: bool = False) -> Any:
    """Without AS_, a value that contradicts its type stays bytes, so that it stops no list.
    IS_BOUNDED is for a list or a watch."""
    wanted = as_ or format_of(type)
    try:
        if encoding:
            if encoding.strip().lower() not in COMPRESSED:
                raise ValueError(f"its Content-Encoding is {encoding}")
            data = _inflate(data, is_bounded)
        if wanted == "json":
            if is_bounded and data.count(b"[") + data.count(b"{") > JSON_BRACKETS_MAX:
                raise ValueError("it has too many arrays and objects; read it with get")
            return _DECODER.decode(data.decode("utf-8-sig"))
        return data.decode() if wanted == "text" else data
    except (ValueError, RecursionError, DecodeError) as error:
        if as_ in (None, "bytes"):
            return data
        raise DecodeError(f"the value of {key!r} is not {as_}: {error}") from None
