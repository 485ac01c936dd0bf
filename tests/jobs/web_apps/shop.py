# SPDX-License-Identifier: MIT
"""A Django app with sessions and a cache, and with the routes of app.js. The job writes
manual_settings.py from the manual."""
import os
import sys

from django.conf import settings
from django.core.cache import cache
from django.core.wsgi import get_wsgi_application
from django.http import JsonResponse
from django.urls import path

import manual_settings

settings.configure(
    ALLOWED_HOSTS=["*"],
    LOGGING={"version": 1, "handlers": {"stderr": {"class": "logging.StreamHandler"}},
             "root": {"handlers": ["stderr"], "level": "WARNING"}},
    MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware"],
    ROOT_URLCONF=__name__,
    SECRET_KEY="a secret",
    **{name: value for name, value in vars(manual_settings).items() if name.isupper()})
application = get_wsgi_application()

# The app uses the store while it loads, and so before the web server forks its workers.
TTL = cache.get_or_set("ttl", 600)


def show_connections(event, arguments):
    """Shows the job that a request has met the outage."""
    if event == "socket.connect":
        os.write(2, f"{os.getpid()} connects\n".encode())


def login(request, user):
    request.session.cycle_key()
    request.session.update({"user": user, "visits": 0})
    return JsonResponse({})


def visit(request):
    if "user" not in request.session:
        return JsonResponse({}, status=401)
    request.session["visits"] += 1
    user, visits = request.session["user"], request.session["visits"]
    cache.set_many({user: visits, "last visitor": user}, TTL)
    return JsonResponse({})


def me(request):
    if "user" not in request.session:
        return JsonResponse({}, status=401)
    user, visits = request.session["user"], request.session["visits"]
    return JsonResponse({"user": user, "visits": visits, "cached": cache.get(user)})


urlpatterns = [path("login/<user>", login), path("visit", visit), path("me", me)]
sys.addaudithook(show_connections)
