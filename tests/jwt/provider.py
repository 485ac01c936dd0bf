# SPDX-License-Identifier: MIT
"""A mock identity provider on loopback, with HTTP and HTTPS. It has many realms, and each answers
as its test says.

The server gives a fetch ten seconds, also on a busy host. So the process of this mock must not
compute much: openssl signs, and curl makes the load."""
import http.server
import json
import os
import ssl
import subprocess
import sys
import threading
import time

from jwt_sign import AUDIENCE, FAR_EXP, encode

CONFIGURATION = "/.well-known/openid-configuration"


def openssl(*words, data=None):
    return subprocess.run(["openssl", *words], input=data, check=True, capture_output=True).stdout


class Key:
    """An RSA key, in a file of FOLDER."""

    def __init__(self, folder, kid):
        self.kid, self.path = kid, os.path.join(folder, kid + ".pem")
        openssl("genrsa", "-out", self.path, "2048")
        shown = openssl("rsa", "-in", self.path, "-noout", "-modulus").decode()
        self.modulus = encode(bytes.fromhex(shown.partition("=")[2]))

    def jwk(self, **more):
        return {"kty": "RSA", "kid": self.kid, "e": "AQAB", "n": self.modulus, **more}

    def sign(self, text):
        return encode(openssl("dgst", "-sha256", "-sign", self.path, data=text.encode()))


def answer(body, status=200, **headers):
    """A behaviour: sends BODY, which is bytes or else becomes JSON."""
    data = body if isinstance(body, bytes) else json.dumps(body).encode()

    def behave(request):
        request.send_response(status)
        for name, value in {"Content-Length": len(data), **headers}.items():
            request.send_header(name.replace("_", "-"), value)
        request.end_headers()
        request.wfile.write(data)
    return behave


def publish(*jwks, max_age=3600):
    return answer({"keys": jwks}, Cache_Control=f"public, max-age={max_age}")


def redirect(url):
    return answer(b"", 302, Location=url)


def stream(head, chunk, pause=0):
    """A behaviour: sends HEAD, and then CHUNK again and again, until the client leaves."""
    def behave(request):
        request.wfile.write(head)
        while True:
            request.wfile.write(chunk)
            time.sleep(pause)
    return behave


def drop(request):
    """A behaviour: closes the connection without an answer."""


class Realm:
    """An issuer. `pages` has the behaviour of each of its paths."""

    def __init__(self, name, origin, key):
        self.name, self.iss = name, f"{origin}/{name}"
        self.url = self.iss + "/jwks"
        self.pages = {"/jwks": publish(key.jwk()),
                      CONFIGURATION: answer({"issuer": self.iss, "jwks_uri": self.url})}
        self.options = ""
        self.requests = []  # path and monotonic time

    def discover(self):
        self.url = self.iss + CONFIGURATION
        return self

    def lines(self):
        return (f"issuer {self.name} {self.iss} {AUDIENCE} {self.url} {self.options}\n"
                f"{self.name} write jwt {self.name}/{{sub}}/\n")

    def unsigned(self, header, **claims):
        claims = {"iss": self.iss, "aud": AUDIENCE, "exp": FAR_EXP, "sub": "ann", **claims}
        return ".".join(encode(json.dumps(part).encode()) for part in (header, claims))

    def token(self, key, header=None, **claims):
        text = self.unsigned({"alg": "RS256", "kid": key.kid, **(header or {})}, **claims)
        return f"{text}.{key.sign(text)}"

    def fetches(self):
        return [when for path, when in self.requests if path == "/jwks"]


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        name, _, path = self.path[1:].partition("/")
        realm = self.server.provider.realms[name]
        realm.requests.append(("/" + path, time.monotonic()))
        (drop if self.server.provider.is_down else realm.pages["/" + path])(self)

    def log_message(self, *words):
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, request, address):
        """A client may leave, or end the handshake because it does not trust the certificate.
        Any other exception fails the test."""
        if not isinstance(sys.exc_info()[1], OSError):
            raise


class Provider:
    def __init__(self, folder):
        self.realms = {}
        self.is_down = False
        self.ca = os.path.join(folder, "provider.pem")
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
                "-nodes", "-days", "30", "-subj", "/CN=provider", "-out", self.ca, "-addext",
                "subjectAltName=IP:127.0.0.1", "-keyout", self.ca + ".key")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.ca, self.ca + ".key")
        self.http, self.https = f"http://{self.listen(None)}", f"https://{self.listen(tls)}"

    def listen(self, tls):
        server = Server(("127.0.0.1", 0), Handler)
        server.provider = self
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True,
                                            do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return "%s:%d" % server.server_address

    def realm(self, name, key, has_tls=False):
        realm = self.realms[name] = Realm(name, self.https if has_tls else self.http, key)
        realm.options = "ca=provider.pem" * has_tls
        return realm
