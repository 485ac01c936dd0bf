# SPDX-License-Identifier: MIT
"""The Django app of failover.py, which puts the manual's lines in place of the marker."""
import os

from django.core.servers.basehttp import ThreadedWSGIServer, WSGIRequestHandler
from django.core.wsgi import get_wsgi_application
from django.http import HttpRequest, JsonResponse
from django.urls import path

SECRET_KEY = "only for tests"
ROOT_URLCONF = os.environ["DJANGO_SETTINGS_MODULE"] = __name__
MIDDLEWARE = ["django.contrib.sessions.middleware.SessionMiddleware"]
LOGGING_CONFIG = None  # Python's default: warnings and errors go to standard error
# MANUAL


def view(request: HttpRequest, action: str) -> JsonResponse:
    session = request.session
    if action == "login":
        session.cycle_key()
        session.update({"user": request.GET["user"], "visits": 0})
    elif action == "write":
        session["visits"] += 1
    elif action == "logout":
        session.flush()
    return JsonResponse([session.get("user"), session.get("visits")], safe=False)


urlpatterns = [path("<action>", view)]
server = ThreadedWSGIServer(("127.0.0.1", 0), WSGIRequestHandler)
server.set_app(get_wsgi_application())
print(server.server_port, flush=True)
server.serve_forever()
