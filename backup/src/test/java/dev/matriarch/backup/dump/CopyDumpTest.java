package dev.matriarch.backup.dump;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.file.PgPass;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Dumps from one server, and runs the printed commands against another that has changed since. */
@Tag("postgres")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CopyDumpTest {
  private PgFixture fixture;
  private PgFixture.Node copy;
  private PgFixture.Node live;
  private Tools tools;
  private int count;
  private String database;
  private DumpFiles files;

  @BeforeAll
  void start() throws Exception {
    fixture = new PgFixture();
    copy = fixture.copy("copy");
    live = fixture.copy("live");
    Files.writeString(
        copy.dataDir().resolve("pg_hba.conf"), "local all all trust\nhost all all all trust\n");
    for (var node : List.of(copy, live)) {
      node.configure("max_prepared_transactions = 2");
      node.start();
    }
    PgFixture.assertDone(PgPass.write(live.settings()));
    tools =
        ((PostgresInstallation.Search.Found) new PostgresInstallation(live.settings()).find())
            .tools();
  }

  @AfterAll
  void stop() throws IOException {
    fixture.close();
  }

  @BeforeEach
  void chooseNames() throws IOException {
    database = "app" + ++count;
    files = new DumpFiles(copy.home().resolve("dumps"), "restored_%02d".formatted(count));
    files.createDirectory(tools.user());
  }

  @Test
  void loadingNeitherLocksNorChangesALiveTable() throws Exception {
    create(
        """
        CREATE EXTENSION citext; CREATE TYPE state AS ENUM ('new', 'paid'); CREATE SEQUENCE shared;
        CREATE TABLE audit (what text); CREATE TABLE customers (id int PRIMARY KEY);
        CREATE FUNCTION seen(int) RETURNS bool LANGUAGE sql AS 'INSERT INTO public.audit VALUES (1) RETURNING true';
        CREATE FUNCTION twice(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 2 * $1';
        CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM public.seen(1); RETURN NEW; END';
        CREATE DOMAIN watched AS int CHECK (seen(VALUE));
        CREATE TABLE orders (id serial PRIMARY KEY, customer int REFERENCES customers CHECK (seen(customer)),
          number int DEFAULT nextval('shared') CHECK (number > 0), state state DEFAULT 'new', mail citext UNIQUE,
          doubled int GENERATED ALWAYS AS (twice(customer)) STORED, line int GENERATED ALWAYS AS IDENTITY, w watched,
          EXCLUDE (twice(id) WITH =));
        CREATE INDEX by_function ON orders (twice(customer)); CREATE INDEX by_state ON orders (state);
        CREATE TRIGGER noted BEFORE INSERT ON orders FOR EACH ROW EXECUTE FUNCTION note();
        CREATE RULE also AS ON DELETE TO orders DO ALSO DELETE FROM customers;
        ALTER TABLE orders ENABLE ROW LEVEL SECURITY; GRANT SELECT ON orders TO PUBLIC;
        CREATE POLICY own ON orders USING (customer IN (TABLE customers));
        CREATE TABLE items (parent int REFERENCES orders); CREATE VIEW paid AS TABLE orders;
        CREATE PUBLICATION feed FOR TABLE orders;
        INSERT INTO customers VALUES (7); INSERT INTO orders (customer, mail, w) VALUES (7, 'A', 1), (7, 'B', 2);
        TRUNCATE audit
        """);
    execute(
        copy,
        """
        CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''no DDL''; END';
        CREATE EVENT TRIGGER frozen ON ddl_command_start EXECUTE FUNCTION refuse()
        """);
    execute(copy, "BEGIN; TRUNCATE orders CASCADE; PREPARE TRANSACTION 'open'");
    execute(live, "TRUNCATE orders, items");

    var dumped = dump("orders");
    try (var writer = open(live, database)) {
      Sql.execute(writer, "BEGIN; LOCK orders, customers, audit, items, paid");
      load(dumped);
    }

    var table = files.name() + ".orders";
    assertThat(dumped.tables()).isEqualTo(Map.of("public.orders", table));
    assertThat(query("SELECT concat_ws(' ', id, number, doubled, line, w) FROM " + table))
        .containsExactly("1 1 14 1 1", "2 2 14 2 2");
    assertThat(query("SELECT count(*) FROM audit")).containsExactly("0");
    assertThat(query("SELECT id FROM %s WHERE state = 'new'::public.state AND mail = 'b'", table))
        .containsExactly("2");
    assertThat(query("INSERT INTO %s DEFAULT VALUES RETURNING id + line", table))
        .containsExactly("6");
    assertThat(query("SELECT last_value FROM shared")).containsExactly("2");
    assertThat(query("SELECT indexname FROM pg_indexes WHERE schemaname = '%s'", files.name()))
        .containsExactlyInAnyOrder("orders_pkey", "orders_mail_key", "by_state");
    assertThat(
            query(
                "SELECT relrowsecurity AND relacl IS NULL FROM pg_class WHERE oid = '%s'::regclass",
                table))
        .containsExactly("t");
    assertThat(query("SELECT schemaname FROM pg_publication_tables")).containsExactly("public");
    assertThat(String.join("\n", dumped.notes()))
        .contains("by_function", "orders_customer_check", "column number", "type public.watched")
        .doesNotContain("public.state", "orders_number_check");
    assertThat(files.schema())
        .content()
        .contains("CREATE TRIGGER noted", "CREATE VIEW public.paid", "REFERENCES public.orders");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(files.data())))
        .isEqualTo("rw-------");
  }

  @Test
  void loadingRunsNoCodeThatACheckNamesInAString() throws Exception {
    create(
        """
        CREATE TABLE audit (who text);
        CREATE FUNCTION note() RETURNS text LANGUAGE sql AS 'INSERT INTO public.audit VALUES (user) RETURNING who';
        CREATE DOMAIN watched AS int CHECK (query_to_xml('SELECT public.note()', true, false, '') IS NOT NULL);
        CREATE TABLE t (n int CONSTRAINT plain CHECK (n > 0), w watched, at date CONSTRAINT past CHECK (at < now()),
          CONSTRAINT hidden CHECK (query_to_xml('SELECT public.note()', true, false, '') IS NOT NULL)) PARTITION BY LIST (n);
        CREATE TABLE part PARTITION OF t DEFAULT;
        INSERT INTO t VALUES (1, 2, '2020-01-01'); TRUNCATE audit
        """);

    var dumped = dump("t");
    load(dumped);

    assertThat(query("TABLE audit")).isEmpty();
    assertThat(query("SELECT w FROM %s.t", files.name())).containsExactly("2");
    assertThat(
            query(
                "SELECT conname || ' ' || convalidated FROM pg_constraint WHERE conrelid ="
                    + " '%s.part'::regclass",
                files.name()))
        .containsExactlyInAnyOrder("plain true", "past false", "hidden false");
    assertThat(dumped.notes()).anyMatch(it -> it.matches(".*NOT VALID.*hidden.*"));
  }

  @Test
  void onlyASuperusersFunctionIsLoadedWithTheTables() throws Exception {
    for (var node : List.of(copy, live)) {
      node.execute("CREATE ROLE author");
    }
    create(
        """
        CREATE FUNCTION half(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 / 2';
        ALTER FUNCTION half OWNER TO author; CREATE DOMAIN amount AS int DEFAULT half(8);
        CREATE TABLE t (n int, a amount) PARTITION BY LIST (half(n));
        CREATE TABLE part PARTITION OF t DEFAULT; INSERT INTO t VALUES (1)
        """);

    assertThatThrownBy(() -> dump("t"))
        .isInstanceOf(DumpRefusal.class)
        .hasMessageContainingAll("function public.half(integer) of role author", "partitions");

    load(dump("part"));
    assertThat(query("SELECT a FROM %s.part", files.name())).containsExactly("4");
  }

  @Test
  void aTableBringsItsPartitionsAndNeverJoinsALiveParent() throws Exception {
    create(
        """
        CREATE SCHEMA old;
        CREATE TABLE events (id serial, day int, PRIMARY KEY (id, day)) PARTITION BY LIST (day);
        CREATE TABLE one PARTITION OF events FOR VALUES IN (1);
        CREATE TABLE two PARTITION OF events FOR VALUES IN (2, 3) PARTITION BY LIST (day);
        CREATE TABLE old.two PARTITION OF two DEFAULT;
        CREATE TRIGGER quiet BEFORE UPDATE ON events FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
        CREATE TABLE marks (id int, day int, FOREIGN KEY (id, day) REFERENCES events);
        INSERT INTO events (day) VALUES (1), (2), (3); INSERT INTO marks VALUES (2, 2);
        CREATE TABLE base (n int CHECK (n > 0)); CREATE TABLE child () INHERITS (base);
        CREATE TABLE grandchild () INHERITS (child); INSERT INTO grandchild VALUES (5);
        CREATE UNLOGGED TABLE cache (n int)
        """);

    var dumped = dump("public.two", "CHILD", "cache");
    try (var writer = open(live, database)) {
      Sql.execute(writer, "BEGIN; LOCK events, base, marks");
      load(dumped);
    }

    assertThat(query("SELECT day FROM %s.two", files.name())).containsExactly("2", "3");
    assertThat(query("SELECT count(*) FROM %s_2.two", files.name())).containsExactly("2");
    assertThat(query("SELECT n FROM %s.child", files.name())).containsExactly("5");
    assertThat(query("SELECT count(*) FROM events UNION ALL SELECT count(*) FROM base"))
        .containsExactly("3", "1");
    assertThat(dumped.notes()).anyMatch(it -> it.matches(".*unlogged.*public.cache."));
  }

  @Test
  void objectsThatWereDroppedWithATableAreRestoredWithIt() throws Exception {
    for (var node : List.of(copy, live)) {
      node.execute("CREATE ROLE gone");
    }
    create(
        """
        CREATE SCHEMA shop; CREATE SCHEMA "Ex'tras"; CREATE EXTENSION hstore SCHEMA "Ex'tras";
        CREATE TYPE mood AS ENUM ('good'); CREATE DOMAIN moods AS mood[];
        CREATE TYPE shop.pair AS (a moods, b int); CREATE COLLATION shop.plain FROM "C";
        CREATE FUNCTION shop.half(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 / 2';
        CREATE TABLE shop.t (n int, p shop.pair[], h "Ex'tras".hstore, s text COLLATE shop.plain) PARTITION BY LIST (shop.half(n));
        CREATE TABLE shop.part PARTITION OF shop.t DEFAULT; ALTER TABLE shop.t OWNER TO gone;
        INSERT INTO shop.t VALUES (1, '{"({good},2)"}', 'k=>v', 'x')
        """);
    execute(
        live,
        """
        DROP SCHEMA shop, "Ex'tras" CASCADE; DROP ROLE gone; ALTER TYPE mood RENAME VALUE 'good' TO 'fine'
        """);

    load(dump("t"));

    assertThat(query("SELECT concat(p, h) FROM %s.t", files.name()))
        .containsExactly("{\"({good},2)\"}\"k\"=>\"v\"");
    assertThat(query("SELECT tableowner FROM pg_tables WHERE tablename = 't'"))
        .containsExactly(files.name());
    assertThat(
            query(
                "SELECT rolcanlogin OR rolsuper FROM pg_roles WHERE rolname = '%s'", files.name()))
        .containsExactly("f");
  }

  @Test
  void rowsWithAGeneratedColumnAreCopiedBackByTheOtherColumns() throws Exception {
    create(
        """
        CREATE TABLE orders (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, net int,
          gross int GENERATED ALWAYS AS (2 * net) STORED);
        INSERT INTO orders (net) VALUES (3)
        """);
    execute(live, "DELETE FROM orders");
    load(dump("orders"));

    assertThat(
            query(
                "INSERT INTO orders (id, net) OVERRIDING SYSTEM VALUE SELECT id, net FROM %s.orders"
                    + " ON CONFLICT DO NOTHING RETURNING gross",
                files.name()))
        .containsExactly("6");
  }

  @Test
  void namesStayText() throws Exception {
    database = "-d host=x \"ü'\n/?%";
    create(
        """
        CREATE TABLE "-t=""x'; DROP SCHEMA public;\nü?" AS SELECT 1 AS n;
        CREATE SCHEMA "a.b"; CREATE TABLE "a.b"."Mixed" AS SELECT 2 AS n; CREATE TABLE "Mixed" AS SELECT 3 AS n
        """);

    var dumped = dump("-t=\"x'; DROP SCHEMA public;\nü?", "\"a.b\".\"Mixed\"", "public.Mixed");
    load(dumped);

    assertThat(commands(dumped)).singleElement().asString().matches("[ -~]+");
    var union = String.join(" UNION TABLE ", dumped.tables().values());
    assertThat(query("TABLE %s ORDER BY 1", union)).containsExactly("1", "2", "3");
  }

  @Test
  void aRefusalLeavesTheCopyUsable() throws Exception {
    create(
        """
        CREATE SCHEMA other; CREATE TABLE twin (); CREATE TABLE other.twin ();
        CREATE TABLE orders (n int PRIMARY KEY); CREATE TABLE history (old orders, n int REFERENCES orders);
        INSERT INTO history VALUES (ROW(4))
        """);
    var name = database;

    database = "missing";
    assertThatThrownBy(this::dump)
        .isInstanceOf(DumpRefusal.class)
        .hasMessageContainingAll("database \"missing\" does not exist at the target", "postgres");
    database = name;
    assertThatThrownBy(() -> dump("orders", "ordres"))
        .hasMessageStartingWith(
            "table ordres does not exist at the target. Tables: public.orders,");
    assertThatThrownBy(() -> dump("twin")).hasMessageContainingAll("other.twin", "public.twin");
    assertThatThrownBy(() -> dump("history"))
        .hasMessageContainingAll("row type of table public.orders", "--table");

    load(dump("history", "orders"));
    assertThat(query("SELECT (old).n FROM %s.history", files.name())).containsExactly("4");
  }

  @Test
  void tablesThatWouldBePublishedGoIntoANewDatabase() throws Exception {
    create(
        """
        CREATE EXTENSION citext; CREATE TYPE state AS ENUM ('new'); CREATE TABLE other ();
        CREATE TABLE t AS SELECT 'A'::citext AS c, 'new'::state AS s; CREATE PUBLICATION everything FOR ALL TABLES
        """);

    var dumped = dump("t");
    load(dumped);

    assertThat(dumped.notes().getFirst()).contains("new database", "everything");
    assertThat(query("SELECT DISTINCT schemaname FROM pg_publication_tables"))
        .containsExactly("public");
    database = files.name();
    assertThat(query("SELECT s FROM %s.t WHERE c = 'a'", files.name())).containsExactly("new");
    assertThat(query("SELECT relname FROM pg_stat_user_tables")).containsExactly("t");
  }

  @Test
  void aDroppedDatabaseIsLoadedUnderANewNameWithoutItsSubscriptions() throws Exception {
    var space = Files.createDirectory(copy.home().resolve("space"));
    PgFixture.own(space);
    copy.execute("CREATE TABLESPACE lost LOCATION '%s'".formatted(space));
    copy.execute("CREATE ROLE leaver; CREATE ROLE reader");
    copy.execute(
        "CREATE DATABASE %s OWNER leaver TEMPLATE template0 ENCODING LATIN1 LOCALE 'C' TABLESPACE lost"
            .formatted(database));
    execute(
        copy,
        """
        CREATE TABLE t AS SELECT 'ü' AS c; GRANT SELECT ON t TO reader; CREATE VIEW v AS TABLE t;
        ALTER VIEW v OWNER TO leaver; CREATE POLICY p ON t TO reader USING (true);
        CREATE SUBSCRIPTION s CONNECTION 'host=/missing' PUBLICATION p WITH (connect = false);
        ALTER ROLE reader IN DATABASE %1$s SET work_mem = '1MB';
        ALTER DATABASE %1$s SET default_transaction_read_only = on
        """
            .formatted(database));

    load(dump());

    database = files.name();
    assertThat(query("TABLE t")).containsExactly("ü");
    assertThat(query("SELECT getdatabaseencoding()")).containsExactly("LATIN1");
    assertThat(query("SELECT subname FROM pg_subscription")).isEmpty();
    assertThat(query("SELECT viewowner FROM pg_views WHERE viewname = 'v'"))
        .containsExactly(files.name());
  }

  @Test
  void theMaintenanceDatabaseCanBeDumpedToo() throws Exception {
    database = PgConnection.MAINTENANCE_DATABASE;
    execute(copy, "CREATE TABLE t AS SELECT 1");

    var dumped = dump();
    database = "template1";
    execute(copy, "ALTER DATABASE %s RENAME TO postgres".formatted(files.name()));
    load(dumped);

    assertThat(dumped.notes()).anyMatch(it -> it.contains("as the superuser"));
    database = files.name();
    assertThat(query("TABLE t")).containsExactly("1");
  }

  private void create(String sql) throws SQLException {
    for (var node : List.of(copy, live)) {
      node.execute("CREATE DATABASE \"%s\"".formatted(database.replace("\"", "\"\"")));
      execute(node, sql);
    }
  }

  private CopyDump.Dumped dump(String... tables) throws IOException, SQLException, DumpRefusal {
    var catalog = LiveCatalog.read(login(live), database);
    return new CopyDump(login(copy), tools, copy.dataDir(), files, PgFixture.PATIENCE)
        .run(database, List.of(tables), Optional.of(catalog));
  }

  private List<String> commands(CopyDump.Dumped dumped) {
    var primary =
        ConnectionUri.toPrimaryAmong(
            List.of(live.endpoint()),
            PgFixture.SUPERUSER.username(),
            Map.of("passfile", live.settings().pgpass().toString()));
    return dumped.load().lines(tools, primary, files.data());
  }

  /** Only root can use runuser. */
  private void load(CopyDump.Dumped dumped) {
    for (var line : commands(dumped)) {
      var command = PgFixture.OS_USER.isPresent() ? line : line.replaceFirst(".*? -- ", "");
      PgFixture.assertDone(
          PgCommand.of(Optional.empty(), List.of("sh", "-c", command))
              .runToSuccess(PgFixture.PATIENCE));
    }
  }

  private List<String> query(String sql, String name) throws SQLException {
    return query(sql.replace("%s", name));
  }

  private List<String> query(String sql) throws SQLException {
    try (var connection = open(live, database)) {
      return new Statements(connection).texts(sql);
    }
  }

  private void execute(PgFixture.Node node, String sql) throws SQLException {
    try (var connection = open(node, database)) {
      Sql.execute(connection, sql);
    }
  }

  private static Connection open(PgFixture.Node node, String name) throws SQLException {
    var connection = login(node).in(name).open("test", PgFixture.PATIENCE);
    Sql.execute(connection, "SET search_path = public");
    return connection;
  }

  private static PgConnection login(PgFixture.Node node) {
    return PgConnection.to(node.endpoint(), PgFixture.SUPERUSER);
  }
}
