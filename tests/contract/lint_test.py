# SPDX-License-Identifier: MIT
"""Promise: a description that lacks something is found, whatever it lacks."""
import copy
import os
import unittest

from description import Description
from lint import Lint

TOP = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
WHOLE = Description.load(os.path.join(TOP, "openapi", "aryavarth.yaml"))
PROBLEMS = [dict(row, type=f"/problems/{slug}") for slug, row in WHOLE.problems.items()]


def findings(change=None, problems=None):
    document = copy.deepcopy(WHOLE.document)
    if change:
        change(document)
    return Lint(Description(document), PROBLEMS if problems is None else problems).run()


def example_of(document, name):
    content = document["components"]["responses"][name]["content"]
    return next(iter(content["application/problem+json"]["examples"].values()))["value"]


class Lacking(unittest.TestCase):
    def expect(self, words, change=None, problems=None):
        found = findings(change, problems)
        self.assertTrue(any(words in one for one in found), f"{words} is not in {found}")

    def test_the_description_lacks_nothing(self):
        self.assertEqual(findings(), [])

    def test_an_operation(self):
        def get(document):
            return document["paths"]["/stats"]["get"]
        self.expect("has no summary", lambda document: get(document).pop("summary"))
        self.expect("has no tag", lambda document: get(document).update(tags=["x"]))
        self.expect("has no operationId",
                    lambda document: get(document).update(operationId="getKey"))

    def test_a_post_from_a_foreign_origin(self):
        def forget(document):
            responses = document["paths"]["/cluster"]["post"]["responses"]
            responses["403"] = {"$ref": "#/components/responses/NotAllowed"}
        self.expect("POST /cluster: lacks the problem foreign-origin", forget)

    def test_an_example(self):
        def parts(document):
            return document["components"]
        self.expect("IfMatch: has no example",
                    lambda document: parts(document)["parameters"]["IfMatch"].pop("example"))
        self.expect("ETag: has no example",
                    lambda document: parts(document)["headers"]["ETag"].pop("example"))
        self.expect("ETag: the example is not", lambda document: parts(document)["headers"][
            "ETag"].update(example="17"))
        self.expect("Stats, application/json: has no example", lambda document: parts(document)[
            "responses"]["Stats"]["content"]["application/json"].pop("examples"))
        self.expect("the example is not as it is described", lambda document: example_of(
            document, "KeyNotFound").update(extra=1))

    def test_what_generated_clients_need(self):
        def parts(document):
            return document["components"]
        for name in ("Content-Type", "accept"):
            self.expect("Range: is ignored by OpenAPI", lambda document, name=name: parts(
                document)["parameters"]["Range"].update(name=name))
        self.expect("Value: takes any bytes, and does not begin", lambda document: parts(
            document)["responses"]["Value"]["content"].pop("application/octet-stream"))
        self.expect("POST /keys: takes any bytes, and does not begin", lambda document: document[
            "paths"]["/keys"]["post"]["requestBody"]["content"].pop("application/octet-stream"))

    def test_a_flag_without_a_boolean_is_refused(self):
        self.expect("Lock: is a flag", lambda document: document["components"]["parameters"][
            "Lock"]["schema"]["anyOf"].pop(0))

    def test_a_body_must_admit_json_without_naming_it(self):
        def content(document):
            return document["paths"]["/keys"]["post"]["requestBody"]["content"]
        self.expect("admits no JSON object",
                    lambda document: content(document)["*/*"].update(schema={"type": "string"}))
        self.expect("names JSON",
                    lambda document: content(document).update({"application/json": {}}))

    def test_a_problem(self):
        def responses(document):
            return document["components"]["responses"]
        self.expect("does not say which problems",
                    lambda document: responses(document)["NoSpace"].pop("x-problems"))
        self.expect("no-space: is a problem that no answer tells of",
                    lambda document: responses(document)["NoSpace"].pop("x-problems"))
        self.expect("has another title", lambda document: example_of(
            document, "KeyNotFound").update(title="Gone"))
        self.expect("no-space: the server has no such problem", None, [
            row for row in PROBLEMS if row["type"] != "/problems/no-space"])
        self.expect("new: is a problem of the server", None, PROBLEMS + [
            {"type": "/problems/new", "title": "New", "status": 400}])
        self.expect("no-space: has another title or status", lambda document: document[
            "x-problems"]["no-space"].update(status=500))

    def test_a_closed_response_schema_is_refused(self):
        def schemas(document):
            return document["components"]["schemas"]
        for name in ("Problem", "Stats", "TrafficStep", "Place", "PageEnd", "Change"):
            for keyword in ("additionalProperties", "unevaluatedProperties"):
                self.expect(f"{name}: is closed",
                            lambda document: schemas(document)[name].update({keyword: False}))
        self.expect("Quotas: is closed", lambda document: schemas(document)["Quotas"][
            "items"].update(additionalProperties=False))
        self.expect("Removed: is closed", lambda document: document["components"]["responses"][
            "Removed"]["content"]["application/json"]["schema"].update(additionalProperties=False))

    def test_a_one_of_that_needs_closed_schemas_is_refused(self):
        def choose_one(document):
            lines = document["paths"]["/changes"]["post"]["requestBody"]["content"][
                "application/x-ndjson"]["x-item-schema"]
            lines["oneOf"] = lines.pop("anyOf")
        self.expect("/changes: has a oneOf", choose_one)
        self.expect("Page: has a oneOf", lambda document: document["components"]["schemas"][
            "Page"]["properties"].update(count={}))

        def choose_one_listed(document):
            lines = document["components"]["responses"]["Page"]["content"][
                "application/x-ndjson"]["x-item-schema"]
            lines["oneOf"] = lines.pop("anyOf")
        self.expect("Page: has a oneOf", choose_one_listed)

    def test_a_schema_and_a_use(self):
        self.expect("JsonObject: does not say", lambda document: document["components"]["schemas"][
            "JsonObject"].pop("additionalProperties"))
        self.expect("is referred to, and not there", lambda document: document["components"][
            "responses"].pop("NoSpace"))
        self.expect("Spare: is never used", lambda document: document["components"][
            "schemas"].update(Spare={"type": "string"}))


if __name__ == "__main__":
    unittest.main(buffer=True)
