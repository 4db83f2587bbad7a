"""The checks and the order of the inventory's roles and databases."""
from __future__ import annotations

import unittest
from typing import Any

import matriarch_catalog as catalog
import matriarch_session as session

KEY = "A" * 43 + "="
EXISTING = {"roles": {"postgres": None, "old": None},
            "databases": {"postgres": "postgres", "old": "old"}}
FILES = {"cube": None, "earthdistance": None, "pg_cron": "pg_catalog"}


def plan(roles: object = None, databases: object = None, check_mode: bool = False) -> Any:
    return catalog.plan(catalog.declared(roles, databases), ["postgres", "replicator"], EXISTING,
                        {"node1": {**FILES, "vector": None}, "node2": FILES}, check_mode)


class Declaration(unittest.TestCase):
    def assert_refused(self, roles: object, databases: object, text: str) -> None:
        result = catalog.declared(roles, databases)
        self.assertEqual(len(result["problems"]), 1, result)
        self.assertIn(text, result["problems"][0])
        self.assertNotIn("secret", str(result))

    def test_valid_entries_lose_their_passwords(self) -> None:
        for password in ("secret", "it's \"%s\" \\ é", f"SCRAM-SHA-256$4096:c2FsdA==${KEY}:{KEY}"):
            self.assertEqual(
                catalog.declared([{"name": "A.b-c_1", "password": password}], None),
                {"problems": [], "roles": [{"name": "A.b-c_1", "state": "present"}],
                 "databases": []})

    def test_bad_names(self) -> None:
        for name in ("", 'a"secret', "a'b", "a%s", "a b", "a\n", "é", "a" * 64, "-a", 1, None):
            self.assert_refused([{"name": name}], None, "name of entry 1")
            self.assert_refused(None, [{"name": name}], "name of entry 1")
            self.assert_refused(None, [{"name": "a", "owner": name}], "owner of a")
            self.assert_refused(None, [{"name": "a", "extensions": [{"name": name}]}], "entry 1")
        for name in ("pg_monitor", "PUBLIC", "public", "none"):
            self.assert_refused([{"name": name}], None, "reserved")

    def test_bad_passwords(self) -> None:
        for password in ("", None, 123, True, ["secret"], "secret\n", "secret\0", "secret\udc80",
                         "md5" + "0" * 32, "SCRAM-SHA-256$secret",
                         f"SCRAM-SHA-256$4096:${KEY}:{KEY}"):
            self.assert_refused([{"name": "a", "password": password}], None, "password of a")

    def test_bad_structure(self) -> None:
        self.assert_refused({"a": "secret"}, None, "must be a list")
        self.assert_refused(["a secret"], None, "entry 1 must be a mapping")
        self.assert_refused([{"name": "a", "password:secret": None}], None, "no other keys")
        self.assert_refused([{"name": "a", "state": "secret"}], None, "present or absent")
        self.assert_refused([{"name": "a"}, {"name": "a", "state": "absent"}], None, "twice")
        self.assert_refused(None, [{"name": "a", "force": True}], "no other keys")
        self.assert_refused(None, [{"name": "a", "extensions": "cube"}], "must be a list")

    def test_the_clusters_databases(self) -> None:
        for entry in ({"name": "postgres", "state": "absent"}, {"name": "template1", "owner": "a"},
                      {"name": "template0", "extensions": ["cube"]}):
            self.assert_refused(None, [entry], "belongs to the cluster")
        self.assertEqual(catalog.declared(None, [{"name": "postgres"}])["problems"], [])


class Plan(unittest.TestCase):
    def test_only_what_is_absent_is_dropped(self) -> None:
        entries = [{"name": "old", "state": "absent"}, {"name": "never", "state": "absent"}]
        for declared, dropped in (([], []), ([{"name": "new"}], []), (entries, ["old"])):
            result = plan(declared, declared)
            self.assertEqual((result["dropped_roles"], result["dropped_databases"]), (dropped,) * 2)

    def test_only_a_database_that_differs_is_changed(self) -> None:
        for entry, count in (({"name": "old"}, 0), ({"name": "old", "owner": "old"}, 0),
                             ({"name": "old", "owner": "a"}, 1), ({"name": "new"}, 1)):
            self.assertEqual(len(plan([{"name": "a"}], [entry])["databases"]), count, entry)

    def test_the_clusters_roles_are_refused(self) -> None:
        for state in ("present", "absent"):
            self.assertIn("itself", plan([{"name": "replicator", "state": state}])["problems"][0])
        self.assertIn("cannot own", plan([], [{"name": "a", "owner": "postgres"}])["problems"][0])

    def test_an_owner_must_exist_afterward(self) -> None:
        self.assertEqual(plan([], [{"name": "a", "owner": "old"}])["problems"], [])
        self.assertEqual(plan([{"name": "b"}], [{"name": "a", "owner": "b"}])["problems"], [])
        self.assertIn("does not exist", plan([], [{"name": "a", "owner": "b"}])["problems"][0])
        self.assertIn("absent", plan([{"name": "old", "state": "absent"}],
                                     [{"name": "a", "owner": "old"}])["problems"][0])

    def test_extensions_are_created_in_order_and_dropped_in_reverse(self) -> None:
        listed = [{"name": "a", "state": "absent"}, "cube", {"name": "b", "state": "absent"},
                  "earthdistance", "pg_cron"]
        items = plan([], [{"name": "new", "extensions": listed}])["extensions"]
        self.assertEqual([(it["name"], it.get("schema")) for it in items],
                         [("cube", "public"), ("earthdistance", "public"),
                          ("pg_cron", "pg_catalog"), ("b", None), ("a", None)])

    def test_every_member_needs_an_extensions_files(self) -> None:
        self.assertIn("no files on node2.",
                      plan([], [{"name": "old", "extensions": ["vector"]}])["problems"][0])

    def test_check_mode_names_what_it_cannot_examine(self) -> None:
        new = {"name": "new", "extensions": ["cube", {"name": "a", "state": "absent"}]}
        result = plan([], [{"name": "old", "extensions": ["cube", "vector"]}, new], check_mode=True)
        self.assertEqual([it["database"] for it in result["extensions"]], ["old"])
        self.assertRegex("\n".join(result["pending"]), "vector in old.*node2.\n.*cube in new.$")


class Session(unittest.TestCase):
    def test_an_adopted_server_has_other_names(self) -> None:
        settings = {"postgresql": {"pg_hba_replica": ["local all all peer"], "authentication": {
            "superuser": {"username": "dba"}, "replication": {"username": "matriarch_replicator"},
            "rewind": {"username": "dba"}, "pgbouncer": {"username": "lookup"}}}}
        self.assertEqual(session.describe(settings, "7\n/data\n1\n5433\n/tmp\n*\n"), {
            "superuser": "dba", "agent_roles": ["lookup", "lookup_spare", "matriarch_replicator"],
            "hba_keys": ["pg_hba_replica"], "pgbouncer": {}, "port": 5433, "socket_dir": "/tmp"})
