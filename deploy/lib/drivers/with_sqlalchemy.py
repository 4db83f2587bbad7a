"""SQLAlchemy with its default pool."""

from sqlalchemy import create_engine, text

import sessions

engine = create_engine(sessions.DSN, **({"pool_recycle": sessions.AGE} if sessions.AGE else {}))


def execute(session: int, values: sessions.Values) -> str:
    statement = text(sessions.statement(session, (":a", ":b", ":c")))
    with engine.begin() as connection:
        result = connection.execute(statement, dict(zip("abc", values)))
        return str(result.scalar_one()) if sessions.READS else ""


sessions.run(execute)
