"""psycopg2, which passes its string to libpq. Each session has its own connection."""

import time

import psycopg2

import sessions

connections: dict[int, psycopg2.extensions.connection] = {}
opened: dict[int, float] = {}


def connect(session: int) -> psycopg2.extensions.connection:
    if session in opened and sessions.AGE and time.monotonic() - opened[session] > sessions.AGE:
        connections[session].close()
    if session not in connections or connections[session].closed:
        connections[session] = psycopg2.connect(sessions.DSN)
        opened[session] = time.monotonic()
    return connections[session]


def execute(session: int, values: sessions.Values) -> str:
    with connect(session) as connection, connection.cursor() as cursor:
        cursor.execute(sessions.statement(session), values)
        return str(cursor.fetchall()[0][0]) if sessions.READS else ""


sessions.run(execute)
