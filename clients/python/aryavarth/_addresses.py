# SPDX-License-Identifier: MIT
"""How to reach the servers: addresses, credentials, proxies and trusted CAs.

An error here never quotes its input, nor has a context that does: it may contain a password."""
import base64
import functools
import ipaddress
import math
import os
import re
import ssl
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Union
from urllib.parse import unquote_to_bytes

import httpx

Servers = Union[str, int, Sequence[Union[str, int]]]
Ca = Union[str, os.PathLike[str], ssl.SSLContext]
ADDRESS = re.compile(r"(?P<scheme>https?)://((?P<login>[^/?#]*)@)?"
                     r"(?P<place>([\w.-]+|\[[0-9a-f:.]+\])(:(?P<port>[0-9]{1,5}))?(/[^\s?#@]*)?)",
                     re.IGNORECASE)


@dataclass(eq=False)
class Address:
    base: str  # the URL without credentials and without a trailing slash
    authorization: str | None = field(repr=False)
    proxy: httpx.Proxy | None = field(repr=False)
    heard_at: float = -math.inf
    failed_at: float = -math.inf
    is_suspect: bool = False  # its last connection has failed, or it stops


def _is_exempt(host: str, pattern: str) -> bool:
    """Whether an item of no_proxy matches: a network for an IP address, a domain for a name."""
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        return f".{host.rstrip('.')}".endswith("." + pattern.strip(".").lower())
    with suppress(ValueError):
        return address in ipaddress.ip_network(pattern, strict=False)
    return False


def _proxy_for(url: httpx.URL) -> httpx.Proxy | None:
    """Follows curl. It ignores HTTP_PROXY, which a request to a CGI program can set."""
    def variable(name: str) -> str:
        return os.getenv(name) or (name != "http_proxy" and os.getenv(name.upper())) or ""

    proxy = variable(url.scheme + "_proxy") or variable("all_proxy")
    exempt = variable("no_proxy").replace(",", " ").split()
    if not proxy or exempt == ["*"] or any(_is_exempt(url.host, item) for item in exempt):
        return None
    with suppress(ValueError, httpx.InvalidURL):
        return httpx.Proxy(proxy if "://" in proxy else "http://" + proxy)
    raise ValueError(f"{url.scheme}_proxy or all_proxy is not a proxy that httpx supports")


def _parse_address(text: str) -> Address:
    if text.isdigit():
        text = "127.0.0.1:" + text
    parts = ADDRESS.fullmatch("http://" + text if re.fullmatch(r"[^@/]+:\d+", text) else text)
    url = None
    if parts and text.isprintable() and 0 < int(parts["port"] or 80) < 65536:
        with suppress(ValueError, httpx.InvalidURL):
            url = httpx.URL(f"{parts['scheme'].lower()}://{parts['place']}")
    if not parts or url is None:
        raise ValueError("a server must be PORT, HOST:PORT or "
                         "http[s]://[USER:PASSWORD@]HOST[:PORT][/PATH]")
    login = unquote_to_bytes(parts["login"] or "")
    basic = "Basic " + base64.b64encode(login).decode() if login.partition(b":")[2] else None
    return Address(str(url).rstrip("/"), basic, _proxy_for(url))


def _bearer(token: str) -> str | None:
    token = token.strip()  # a token from a file ends with a newline
    if not re.fullmatch(r"[!-~]*", token):
        raise ValueError("the token must be printable ASCII without spaces")
    return "Bearer " + token if token else None


def parse_addresses(servers: Servers | None, token: str | None) -> list[Address]:
    if servers is None:
        servers = os.getenv("ARYAVARTH_SERVER") or "http://127.0.0.1:8080"
    if isinstance(servers, (str, int)):
        has_path_or_login = re.search("[@/]", str(servers).replace("://", ""))  # may have a comma
        servers = re.split(r"(?i),(?=\s*https?://)" if has_path_or_login else ",", str(servers))
    addresses = [_parse_address(str(server).strip()) for server in servers]
    if not addresses:
        raise ValueError("servers must not be empty")
    shared = (next((each.authorization for each in addresses if each.authorization), None)
              or _bearer(os.getenv("ARYAVARTH_TOKEN", "") if token is None else token))
    for address in addresses:
        address.authorization = address.authorization or shared
    return addresses


@functools.lru_cache(maxsize=8)
def _load_context(is_tls: bool, path: str | None = None, modified: int = 0) -> ssl.SSLContext:
    """MODIFIED is in the cache's key, so that new connections trust a renewed file."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    if path:
        context.load_verify_locations(path)
    elif is_tls:
        context = httpx.create_ssl_context()
        context.load_default_certs()
    return context


def tls_context(address: Address, ca: Ca | None) -> ssl.SSLContext:
    """httpx wants one for plain HTTP too, or it would load all CAs for each connection."""
    if isinstance(ca, ssl.SSLContext):
        return ca
    is_tls = address.base.startswith("https:")
    if is_tls and ca:
        return _load_context(True, os.fspath(ca), os.stat(ca).st_mtime_ns)
    return _load_context(is_tls)
