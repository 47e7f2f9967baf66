"""The Django project that the manual's production worker expects."""

import os

import sentry_sdk

INSTALLED_APPS = ["shop"]
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "HOST": "127.0.0.1",
        "PORT": os.environ["POSTGRES_PORT"],
        "NAME": "postgres",
        "USER": "postgres",
        "CONN_MAX_AGE": int(os.environ.get("CONN_MAX_AGE", 0)),
    }
}

if "HAS_LOGGING" in os.environ:
    LOGGING = {"version": 1}

if "SENTRY_DSN" in os.environ:
    sentry_sdk.init()
