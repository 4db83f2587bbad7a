"""psycopg 3 with its own pool."""

import json

from psycopg_pool import ConnectionPool

import sessions

pool = ConnectionPool(kwargs=json.loads(sessions.DSN), open=False)
if sessions.AGE:
    pool.max_lifetime = sessions.AGE


def execute(session: int, values: sessions.Values) -> str:
    with pool.connection() as connection:
        cursor = connection.execute(sessions.statement(session), values)
        return str(cursor.fetchall()[0][0]) if sessions.READS else ""


with pool:
    sessions.run(execute)
