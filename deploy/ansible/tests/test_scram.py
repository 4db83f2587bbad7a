"""The verifiers, against those that PostgreSQL 15 has stored for the same passwords."""
from __future__ import annotations

import hashlib
import unittest

from matriarch_scram import PREFIX, changes, verifier

# Each has the salt and the StoredKey. The first also has the ServerKey.
STORED = {
    'it\'s "%s" \\': "jc7sYDDiEahtt2Nm8fchiw==$8vgBKIkqL8yMG+eOgv8oRqYalKswyvLcXC3b6iFSWGE=:"
    "/u4c2DnML8pApdxIZav1bouJ/nhPNkkZdlNLmVQ9DOE=",
    "a\tb": "1kA1NpCOPv4ETLPvo8vndA==$dJID9oSLqHmvtL+EXoMz/NfA53f1A5cDgvquUwo7r4I=:",
    "I\xadX\xa0\u2168": "24K7a2XexwqWgOjQGaajcw==$+YXcxkwR8rsEA8j13rs9IBzKTzYnAhUP9LYbY8gR6E4=:",
    "a\u200bb": "uJujqalzeQzz4ZkqYUZZTA==$UWDrIVOSo4qt50wSEEhBD0umX/18K9jVQ7QbhqAkvJ4=:",
    "\xad": "9wZuPbVOq8zx+7F+naBOjQ==$bg3MKkjJnfVJTddh/6zyDWhWJ90MxZ/mg141CN7D08g=:",
    "e\u0301\u0340": "Rc8XyjEk5jZsWIXiUmQ3dA==$qpNmYkK7qMiuyXSgvzNj2rcdJMvzb2Xx3EzqX3+JYk0=:",
    "\u2168\U0001f600": "xQotU5JKzuCGZEGh8qlxKg==$8EtWnGNKKuMSA5oCm4Zq40jpLLEsYUa2fs1mtIlTU5Q=:",
    "\u2168\u1d2c": "8jM4X0Mew2so42sXBSMn8w==$9CpVUVaCVqiF9S/91/kkyOL2yc33BrXypmdd9W1ZtRM=:",
    "\u0627\xa0\u0628": "K2Hm36AUeD/Kkajqvq5O1A==$WRMHlx4GyL5wa17RtxyqHAamLLrbBFD+Xbh7Qwiz9Mo=:",
    "\u0627\xa01": "VUOu0yVkpZ9kWgRXLQq9rA==$Cgu9mn7ZaFBCtHF75CihDCCH+oU5dQY1rFbBRnnYTGA=:",
    "\u0627\xa0a\u0628": "za1VUHtjLDL1YcWawlYXvA==$7JykrIpFXPRO46zhY4IR240wPBWKYhhR1BT9l+6UJTs=:",
    "\xaa\x07": "qImrNOP3hYsX4QhFMTplDg==$3aK2ctQd+3H98mTrUQfTmjijov04Srq0cTL+3zIxTY8=:",
}


class Verifier(unittest.TestCase):
    def test_the_same_password_gives_the_stored_verifier(self) -> None:
        for password, stored in STORED.items():
            with self.subTest(password):
                self.assertIn(f"{PREFIX}4096:{stored}",
                              verifier(password, "4096:" + stored.split("$")[0], 1))

    def test_a_new_role_gets_a_random_salt_and_the_servers_iterations(self) -> None:
        self.assertNotEqual(verifier("a", None, 10), verifier("a", None, 10))
        self.assertRegex(verifier("a", None, 10), r"^SCRAM-SHA-256\$10:.{22}==\$")

    def test_a_verifier_is_not_hashed_again(self) -> None:
        ready = verifier("a", None, 10)
        self.assertEqual(verifier(ready, "4096:c2FsdA==", 10), ready)

    def test_only_a_role_that_differs_is_changed(self) -> None:
        salt = "10:c2FsdA=="
        catalog = {"roles": {"old": salt, "open": None}, "iterations": 10}
        digests = {"old": hashlib.sha256(verifier("a", salt, 1).encode()).hexdigest(), "open": None}
        for role in ({"name": "old", "password": "a"}, {"name": "old"}, {"name": "open"},
                     {"name": "new", "state": "absent"}):
            self.assertEqual(changes([role], catalog, digests), {})
        self.assertEqual(
            changes([{"name": "old", "password": "b"}, {"name": "new"}], catalog, digests),
            {"old": verifier("b", salt, 1), "new": None})
        self.assertRegex(changes([{"name": "open", "password": "a"}], catalog, digests)["open"],
                         "^SCRAM")
