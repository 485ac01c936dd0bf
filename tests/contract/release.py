# SPDX-License-Identifier: MIT
"""Checks that a request of 0.4.0 gets a successful response that fits 0.4.0's schemas.

That release published closed schemas, so the strict clients that were generated from them refuse
any new member. tests/data/api-0.4.0.json has those schemas (make_record.py)."""
import json
import pathlib
import urllib.parse
from typing import Any

from description import Description
from exchanges import Exchange
from schemas import Schema

RECORD = pathlib.Path(__file__).parent.parent / "data" / "api-0.4.0.json"
ADVICE = ("Clients of 0.4.0 refuse this. Send it only to a request with a new parameter or header, "
          "and add that to openapi/aryavarth.yaml. Do not edit the record (CONTRIBUTING.md).")

# A parameter's place, `query` or `header`, and its name. A header's name is in lower case.
ParameterId = tuple[str, str]


class Release(Description):
    """The description of 0.4.0. CURRENT, that of this version, tells which requests are newer."""

    def __init__(self, current: Description) -> None:
        super().__init__(json.loads(RECORD.read_text(encoding="utf-8")))
        self.current = current

    @staticmethod
    def _enforced(schema: Schema) -> Schema:
        """The few objects that 0.4.0 left open stay open."""
        return schema

    def may_be_empty(self, response: dict[str, Any]) -> bool:
        """0.4.0 said so only in a field of its own."""
        return "x-optional-content" in response

    def check(self, exchange: Exchange) -> list[str]:
        """Returns what a client of 0.4.0 would refuse in a successful response."""
        place = self.place(exchange.method, exchange.target)
        if place.operation is None or not 200 <= exchange.status < 300:
            return []
        response = self.resolve(place.responses.get(str(exchange.status)))
        findings = (["the status is new"] if response is None
                    else self._check_content(response, exchange))
        if not findings or self._is_newer(exchange):
            return []
        return [f"{place.name}, {exchange.status}: {finding}. {ADVICE}" for finding in findings]

    def _is_newer(self, exchange: Exchange) -> bool:
        """Whether the request has a parameter, or a word for one, that was described after 0.4.0.
        What neither version describes, such as `User-Agent` or `?_=1`, makes no request newer."""
        old, new = schemas_of(self, exchange), schemas_of(self.current, exchange)
        return any(name not in old or self._is_new_word(value, old[name], new[name])
                   for name, value in sent_parameters(exchange) if name in new)

    def _is_new_word(self, value: str, old: Schema, new: Schema) -> bool:
        return (old.get("type") == "string" and bool(self.mismatches(old, value))
                and not self.current.mismatches(new, value))


def schemas_of(description: Description, exchange: Exchange) -> dict[ParameterId, Schema]:
    """Returns the schemas of the parameters that DESCRIPTION has for the request's operation."""
    operation = description.place(exchange.method, exchange.target).operation
    return {id_of(parameter): parameter["schema"]
            for _, _, item, one in description.operations() if one is operation
            for parameter in description.parameters(item, operation)}


def id_of(parameter: dict[str, Any]) -> ParameterId:
    name = parameter["name"]
    return parameter["in"], name.lower() if parameter["in"] == "header" else name


def sent_parameters(exchange: Exchange) -> list[tuple[ParameterId, str]]:
    query = urllib.parse.parse_qsl(exchange.target.partition("?")[2], keep_blank_values=True)
    return ([(("query", name), value) for name, value in query]
            + [(("header", name.lower()), value) for name, value in exchange.sent])
