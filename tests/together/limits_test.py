# SPDX-License-Identifier: MIT
"""Promise: quotas, rates and /whoami mean the same in every topology. suite.py runs this."""
import json

import jwt_sign
from case import Case
from nodes import ISSUER, LIMITED, PREFIX, token_line

# Tokens of the file.
CAPPED, HASTY = "capped", "hasty"
QUOTA = "keys=2 value=40"


def token_lines(has_jwts: bool) -> str:
    """The JWTs have an issuer of their own, because each gets all lines of its issuer."""
    other = jwt_sign.ISSUER_LINE.replace(f" {ISSUER} {jwt_sign.ISSUER}", " other https://other/")
    return (token_line(CAPPED, "write", f"{PREFIX}/{CAPPED}/ {QUOTA}")
            + token_line(HASTY, "write", f"{PREFIX} writes=1")
            + f"{other}\nother write jwt {PREFIX}/{{sub}}/ {QUOTA}\n" * has_jwts)


class Limits(Case):
    """Each test chooses its tokens."""
    tokens = (LIMITED,)

    def sign_in(self, subject: str) -> None:
        if not self.topology.node.site.has_jwts:
            self.skipTest("the program was built without libjose")
        self.token = jwt_sign.token(subject, {"iss": "https://other/"})

    def check_quota(self) -> None:
        self.assertEqual(self.ask("GET", "/whoami").expect(200).json()["quotas"],
                         [{"prefix": self.prefix, "keys": 2, "value_bytes": 40}])
        self.put("1", b"v" * 40)
        self.key("PUT", "2", b"v" * 41).expect("413 value-too-large")
        self.key("POST", "2?incr").expect(200)
        for method, name in ("PUT", "3"), ("PUT", "3?lock"), ("POST", "3?incr"):
            self.key(method, name).expect("403 quota-exceeded")
        self.put("1", b"replaced")
        self.key("DELETE", "1").expect(204)
        self.put("3", b"has room")
        self.ask("DELETE", "/keys?prefix=" + self.prefix).expect(200)

    def test_a_token_of_the_file_has_a_quota(self) -> None:
        self.token, self.prefix = CAPPED, f"{PREFIX}/{CAPPED}/"
        self.check_quota()

    def test_a_jwt_has_a_quota(self) -> None:
        self.sign_in("auth0|5f")
        self.prefix = f"{PREFIX}/auth0~7C5f/"
        self.check_quota()

    def test_whoami_names_the_subject(self) -> None:
        self.sign_in("..")
        about = self.ask("GET", "/whoami").expect(200).json()
        self.assertEqual([about[name] for name in ("name", "sub", "write")],
                         ["other.~2E~2E", "~2E~2E", [f"{PREFIX}/~2E~2E/"]])
        self.assertIn("expires", about)

    def test_a_list_names_the_writer(self) -> None:
        self.sign_in("ann")
        self.prefix = f"{PREFIX}/ann/"
        self.put("1", b"v")
        self.assertNotIn("by", self.list("include=meta").json()["keys"][0])
        self.assertEqual(self.list("include=by").json()["keys"][0]["by"], "other.ann")
        self.key("DELETE", "1").expect(204)

    def test_a_batch_overdraws_the_rate(self) -> None:
        self.token = HASTY
        self.post_changes(json.dumps([{"cmd": "Set", "key": f"{self.prefix}{i}", "value": ""}
                                      for i in range(1000)])).expect(200)
        refused = self.key("PUT", "late", b"v").expect("429 too-many-requests")
        self.assertGreater(int(refused.field("Retry-After")), 0)
        self.assertEqual((self.value("0"), self.value("late")), (b"", None))
