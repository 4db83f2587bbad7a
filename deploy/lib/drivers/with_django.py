"""Django, which connects for each request by default."""

import json

import django
from django.conf import settings
from django.core.signals import request_finished, request_started
from django.db import connection

import sessions

settings.configure(DATABASES={"default": json.loads(sessions.DSN)})
django.setup()


def request(session: int, values: sessions.Values) -> str:
    request_started.send(sender=None)
    try:
        with connection.cursor() as cursor:
            cursor.execute(sessions.statement(session), values)
            return str(cursor.fetchone()[0]) if sessions.READS else ""
    finally:
        request_finished.send(sender=None)


sessions.run(request)
