"""SQLAlchemy with its default pool: on psycopg2, or with the form of psycopg 3 on that."""

import json

from sqlalchemy import create_engine, text

import sessions

options = {"pool_recycle": sessions.AGE} if sessions.AGE else {}
if sessions.DSN.startswith("{"):
    arguments = json.loads(sessions.DSN)
    engine = create_engine("postgresql+psycopg://", connect_args=arguments, **options)
else:
    engine = create_engine(sessions.DSN, **options)


def execute(session: int, values: sessions.Values) -> str:
    statement = text(sessions.statement(session, (":a", ":b", ":c")))
    with engine.begin() as connection:
        result = connection.execute(statement, dict(zip("abc", values)))
        return str(result.scalar_one()) if sessions.READS else ""


sessions.run(execute)
