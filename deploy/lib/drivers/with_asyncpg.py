"""asyncpg with its own pool."""

import asyncio
import itertools
import json
import os
import time

import asyncpg

import sessions


async def work(pool: asyncpg.Pool, session: int) -> None:
    statement = sessions.statement(session, ("$1", "$2", "$3"))
    for number in itertools.count():
        began = time.time()
        result: str | Exception
        try:
            async with pool.acquire(timeout=5 if "AS_HINTED" in os.environ else None) as connection:
                result = await connection.fetchval(statement, sessions.NAME, session, number) or ""
        except Exception as error:
            result = error
        await asyncio.sleep(sessions.report(session, number, began, result))


async def limit_age(pool: asyncpg.Pool) -> None:
    """The pool has a setting only for idle connections."""
    while sessions.AGE:
        await asyncio.sleep(sessions.AGE)
        await pool.expire_connections()


async def main() -> None:
    options = json.loads(sessions.DSN)
    if sessions.AGE:
        options["max_inactive_connection_lifetime"] = sessions.AGE
    async with asyncpg.create_pool(**options) as pool:
        await asyncio.gather(limit_age(pool), *(work(pool, it) for it in range(sessions.SESSIONS)))


asyncio.run(main())
