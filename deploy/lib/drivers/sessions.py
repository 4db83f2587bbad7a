"""The arguments, statements and reports that the Python applications share. See drivers.sh."""

import itertools
import os
import sys
import time
from collections.abc import Callable, Sequence
from threading import Thread

SESSIONS = 4
PACE = 0.2
RETRY = 0.05

READS = sys.argv[1] == "read"
NAME, DSN = sys.argv[2:4]
AGE = int(sys.argv[4]) if len(sys.argv) > 4 else None

Values = tuple[str, int, int]


def statement(session: int, markers: Sequence[str] = ("%s", "%s", "%s")) -> str:
    if READS:
        select = "SELECT host(inet_server_addr()), CAST({} AS text), {} + 0, {} + 0"
        return select.format(*markers)
    table = "debits" if session % 2 else "credits"
    return f"INSERT INTO {table} VALUES ({', '.join(markers)})"


def report(session: int, number: int, began: float, result: str | Exception) -> float:
    """Prints the result of a statement, and returns the seconds until the next one."""
    now = time.time()
    failed = isinstance(result, Exception)
    text = " ".join(f"{type(result).__name__}: {result}".split()) if failed else result
    times = f"{began * 1000:.0f} {now * 1000:.0f}"
    os.write(1, f"{'error' if failed else 'ok'} {session} {number} {times} {text}\n".encode())
    return RETRY if failed else (session * PACE / SESSIONS - now) % PACE


def run(execute: Callable[[int, Values], str]) -> None:
    """Runs each session in a thread. For a read, execute returns the server's address."""

    def work(session: int) -> None:
        for number in itertools.count():
            began = time.time()
            result: str | Exception
            try:
                result = execute(session, (NAME, session, number))
            except Exception as error:
                result = error
            time.sleep(report(session, number, began, result))

    threads = [Thread(target=work, args=(session,)) for session in range(SESSIONS)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
