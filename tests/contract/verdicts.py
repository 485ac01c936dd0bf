# SPDX-License-Identifier: MIT
"""Memoized JSON Schema validation, for the 100,000 responses of a test run.

jsonschema makes a validator for each member, and collects all errors of each branch of a `oneOf`.
Here it keeps its validators, stops at the first error, and judges a repeated scalar once."""
from collections.abc import Callable
from typing import Any

import jsonschema

from schemas import Schema

REFERENCE_PREFIX = "#/components/schemas/"
CACHED_CHARACTERS_MAX = 200


def keyword(holds: Callable[[Any, Any], bool]) -> Callable[..., list[jsonschema.ValidationError]]:
    """Makes a keyword of jsonschema from a predicate on the keyword's value and the instance."""
    return lambda _validator, value, instance, _schema: (
        [] if holds(value, instance) else [jsonschema.ValidationError("mismatch")])


class Verdicts:
    """Tells whether an instance fits a schema, but not why. References name one of COMPONENTS."""

    def __init__(self, components: dict[str, Schema]) -> None:
        self._components = components
        self._validator_class = jsonschema.validators.extend(jsonschema.Draft202012Validator, {
            "$ref": keyword(self._fits_reference),
            "properties": keyword(self._fits_properties),
            "oneOf": keyword(self._fits_one),
        })
        # A validator keeps its schema alive, so no other schema gets the same id.
        self._validators: dict[int, Any] = {}
        self._scalars: dict[tuple[int, type, Any], bool] = {}

    def fits(self, schema: Schema, instance: Any) -> bool:
        is_short_text = isinstance(instance, str) and len(instance) <= CACHED_CHARACTERS_MAX
        if not is_short_text and not isinstance(instance, int):
            return self._validate(schema, instance)
        # In Python, True equals 1.
        key = (id(schema), type(instance), instance)
        if key not in self._scalars:
            self._scalars[key] = self._validate(schema, instance)
        return self._scalars[key]

    def _validate(self, schema: Schema, instance: Any) -> bool:
        if id(schema) not in self._validators:
            self._validators[id(schema)] = self._validator_class(schema)
        return bool(self._validators[id(schema)].is_valid(instance))

    def _fits_reference(self, reference: str, instance: Any) -> bool:
        schema: Schema = self._components
        for name in reference.removeprefix(REFERENCE_PREFIX).split("/"):
            schema = schema[name]
        return self.fits(schema, instance)

    def _fits_properties(self, properties: dict[str, Schema], instance: Any) -> bool:
        return not isinstance(instance, dict) or all(
            self.fits(properties[name], value)
            for name, value in instance.items() if name in properties)

    def _fits_one(self, branches: list[Schema], instance: Any) -> bool:
        return sum(self.fits(branch, instance) for branch in branches) == 1
