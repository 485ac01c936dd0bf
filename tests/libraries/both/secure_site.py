# SPDX-License-Identifier: MIT
"""Servers with tokens, and with certificates of a private CA."""
from nodes import PREFIX, Node, Site, token_line
from remote import SECRET
from traffic import Certificate

# SECRET may write all keys. The others may write below PREFIX, and one short value below "quota/".
PREFIX_TOKEN, QUOTA_TOKEN = SECRET + "-prefix", SECRET + "-quota"


class SecureSite(Site):
    def __init__(self, program: str) -> None:
        super().__init__(program)
        self.certificate = Certificate(self)
        lines = [token_line(SECRET, "write", ""), token_line(PREFIX_TOKEN, "write", PREFIX + "/"),
                 token_line(QUOTA_TOKEN, "write", "quota/ keys=1 value=1k")]
        # A problem may show the name of a token, so the names must differ from the tokens.
        self.set_tokens("".join(lines).replace(SECRET, "program"))

    def node(self, name: str, *options: str) -> Node:
        return self.certificate.secure(super().node(name, "--preallocate-bytes", "0", *options))
