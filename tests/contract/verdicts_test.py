# SPDX-License-Identifier: MIT
"""Promise: the memoized validation accepts exactly what jsonschema accepts."""
import itertools
import unittest

import jsonschema

from verdicts import Verdicts

COUNT = {"$ref": "#/components/schemas/Count"}
COMPONENTS = {
    "Count": {"type": "integer", "minimum": 1},
    "SmallCount": {**COUNT, "maximum": 1},
    "Open": {"properties": {"a": COUNT, "b": {"type": "boolean"}}},
    "Closed": {"properties": {"a": COUNT}, "required": ["a"], "additionalProperties": False},
    "Overlapping": {"oneOf": [COUNT, {"const": 1}, {"type": "string"}]},
    "List": {"type": "array", "items": {"anyOf": [COUNT, {"type": "null"}]}},
}
SCALARS = [0, 1, 2, True, False, 1.5, "1", "x" * 300, None]
INSTANCES = [*SCALARS, {}, *([one] for one in SCALARS), *({"a": one} for one in SCALARS),
             *({"a": 1, "b": one} for one in SCALARS)]


class VerdictsTest(unittest.TestCase):
    def test_first_and_repeated_verdicts_are_those_of_jsonschema(self) -> None:
        verdicts = Verdicts(COMPONENTS)
        for schema, instance in itertools.product(COMPONENTS.values(), 2 * INSTANCES):
            root = {**schema, "components": {"schemas": COMPONENTS}}
            wanted = jsonschema.Draft202012Validator(root).is_valid(instance)
            self.assertEqual(verdicts.fits(schema, instance), wanted, (schema, instance))


if __name__ == "__main__":
    unittest.main()
