package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.testkit.FreePorts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code dsn --for} prints and refuses, against a real HTTP server. */
final class DsnTest {
  private static final String CLUSTER =
      """
      {"scope": "main", "members": [
        {"name": "db1", "role": "leader", "state": "running", "host": "10.0.0.1", "port": 5432,
         "api_url": "http://AGENT"},
        {"name": "db2", "role": "replica", "state": "streaming", "host": "10.0.0.2", "port": 5433,
         "api_url": "http://AGENT"},
        {"name": "w", "role": "replica", "state": "running", "api_url": "http://AGENT"}]}\
      """;

  private static final String ROUTES =
      """
      {"virtual_ip": ["10.0.0.100", "fd00::100"], "pgbouncer": {"socket": "/run/.s.PGSQL.6432"}}\
      """;

  private static Invoked run(RecordedAgent agent, String... arguments) {
    var all = new ArrayList<>(List.of("--url", agent.url()));
    all.addAll(List.of(arguments));
    return Invoked.run(all.toArray(String[]::new));
  }

  private static Invoked dsn(String cluster, String configuration, String options)
      throws IOException {
    try (var agent = RecordedAgent.start(Map.of("/cluster", cluster, "/config", configuration))) {
      return run(agent, ("dsn " + options).split(" ", -1));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --for libpq | host=10.0.0.1,10.0.0.2 port=5432,5433 target_session_attrs=read-write connect_timeout=2 keepalives_idle=2 keepalives_interval=1 keepalives_count=3 tcp_user_timeout=5000
          --for libpq -r replica --dbname o'b | host=10.0.0.1,10.0.0.2 port=5432,5433 dbname='o\\'b' target_session_attrs=standby connect_timeout=2 keepalives_idle=2 keepalives_interval=1 keepalives_count=3 tcp_user_timeout=5000
          --for libpq --pgbouncer 6432 | host=10.0.0.1,10.0.0.2 port=6432,6432 connect_timeout=2 keepalives_idle=2 keepalives_interval=1 keepalives_count=3 tcp_user_timeout=5000
          --for jdbc -r replica --dbname a?b | jdbc:postgresql://10.0.0.1:5432,10.0.0.2:5433/a%3Fb?targetServerType=secondary&loadBalanceHosts=true&connectTimeout=1&hostRecheckSeconds=1&tcpKeepAlive=true
          --for jdbc --pgbouncer 6432 | jdbc:postgresql://10.0.0.1:6432,10.0.0.2:6432/?connectTimeout=1&hostRecheckSeconds=1&tcpKeepAlive=true&prepareThreshold=0
          """)
  void theReleasedHostListsStayAndNameTheRecommendedRoute(String options, String printed)
      throws IOException {
    var invoked = dsn(CLUSTER, ROUTES, options + " --route host-list");

    assertThat(invoked.out()).isEqualTo(printed + "\n");
    assertThat(invoked.err())
        .contains(options.contains("replica") ? "--route read is" : "--route direct is");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --for jdbc -m db2 --route host-list | --for and --member cannot be used together
          --for jdbc -r standby_leader --route host-list | Use --role any.
          --for jdbc --pgbouncer 6432 -r replica --route host-list | every PgBouncer routes to the primary
          --for jdbc --pgbouncer 0 --route host-list | must be a port from 1 to 65535
          --pgbouncer 6432 | require --for
          --route pooled | require --for
          --for url | --for requires --route
          --for url --route host-list --host lb | --host and --route host-list cannot
          --for url --route direct --host lb:5000 | without a port
          --for url --route direct --host a,b | one host name
          --for url --route direct --pgbouncer 6432 | --pgbouncer requires --route host-list
          --for url --route direct -r replica | --route read leads to the standbys
          --for url --route direct --user= | --user must not be empty
          --for url --route direct --dbname a\uFFFDb | Set LC_ALL=C.UTF-8
          --for url --route pooled | has a PgBouncer. Use --route direct
          --for url --route virtual-ip | could not find a virtual IP address of cluster main
          --for url --route virtual-ip --host 10.0.0.100 | use different ports
          --for django --route direct | Use --dbname
          --for node-postgres --route direct --dbname a#b | set PGDATABASE
          --for node-postgres --route direct --dbname a/../b | set PGDATABASE
          --for node-postgres --route host-list | matriarch dsn --for node-postgres --route direct
          --for asyncpg --pgbouncer 6432 --route host-list | asyncpg cannot use a host list
          --for psycopg --route host-list | psycopg cannot use a host list
          --for pgx -r replica --route host-list | matriarch dsn --for pgx --route read
          --for pgx4 --route host-list | pgx4 cannot use a host list
          """)
  void invalidOptionsAreRefusedWithAdvice(String options, String message) throws IOException {
    var invoked = dsn(CLUSTER, "{}", options);

    assertThat(invoked.status()).isEqualTo(1);
    assertThat(invoked.out()).isEmpty();
    assertThat(invoked.err()).contains(message).doesNotContain("hint:");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          libpq --route pooled | host=127.0.0.1 port=5002 dbname=shop user=app
          url --route direct --host [fd00::9] | postgresql://app@[fd00::9]:5000/shop
          jdbc --route read --host lb | jdbc:postgresql://lb:5003/shop?user=app&options=-c%20default_transaction_read_only%3Don
          jdbc --route direct | jdbc:postgresql://127.0.0.1:5000/shop?user=app&sslResponseTimeout=30000
          jdbc --route pooled | jdbc:postgresql://127.0.0.1:5002/shop?user=app&prepareThreshold=0
          jdbc --route virtual-ip | jdbc:postgresql://10.0.0.100:5432/shop?user=app&connectTimeout=2&socketTimeout=30
          psycopg --route pooled | {"host": "127.0.0.1", "port": "5002", "dbname": "shop", "user": "app", "prepare_threshold": null}
          sqlalchemy --route pooled | postgresql+psycopg2://app@127.0.0.1:5002/shop
          django --route pooled | {"ENGINE": "django.db.backends.postgresql", "NAME": "shop", "USER": "app", "HOST": "127.0.0.1", "PORT": "5002", "DISABLE_SERVER_SIDE_CURSORS": 1, "OPTIONS": {}}
          asyncpg --route direct | {"dsn": "postgresql://app@127.0.0.1:5000/shop"}
          asyncpg --route virtual-ip | {"dsn": "postgresql://app@10.0.0.100:5432/shop", "timeout": 5, "command_timeout": 30}
          node-postgres --route pooled | postgresql://app@127.0.0.1:5002/shop
          node-postgres --route virtual-ip | postgresql://app@10.0.0.100:5432/shop?query_timeout=30000
          pgx --route pooled | postgresql://app@127.0.0.1:5002/shop?default_query_exec_mode=cache_describe
          pgx4 --route virtual-ip | postgresql://app@10.0.0.100:5432/shop?connect_timeout=5
          """)
  void aRouteHasOnlyTheSettingsThatItNeeds(String options, String printed) throws IOException {
    var invoked =
        dsn(CLUSTER.replace("5433", "5432"), ROUTES, "--dbname shop --user app --for " + options);

    assertThat(invoked.out()).isEqualTo(printed + "\n");
  }

  @ParameterizedTest
  @CsvSource({"true, true, false", "true, false, true", "true, , true"})
  void namedStatementsStayOnOnlyIfAllPgBouncersAreKnownToKeepThem(
      boolean first, @Nullable Boolean second, boolean isTurnedOff) throws IOException {
    var cluster =
        CLUSTER
            .replace("5432,", "5432," + pgBouncer(first))
            .replace("5433,", "5433," + (second == null ? "" : pgBouncer(second)));
    var options =
        Map.of(
            "jdbc", "prepareThreshold=0",
            "asyncpg", "\"statement_cache_size\": 0",
            "pgx", "default_query_exec_mode=cache_describe");

    for (var option : options.entrySet()) {
      var printed = dsn(cluster, "{}", "--route pooled --for " + option.getKey()).out();
      assertThat(printed).contains(":5002");
      assertThat(printed.contains(option.getValue())).as(printed).isEqualTo(isTurnedOff);
    }
    assertThat(dsn(cluster, "{}", "--route pooled --for psycopg").out())
        .contains("\"prepare_threshold\": null");
    assertThat(dsn(cluster, "{}", "--route pooled --for pgx4").out())
        .contains("statement_cache_mode=describe");
  }

  @ParameterizedTest
  @CsvSource({"jdbc, setTransactionIsolation", "jdbc, setSchema", "django, assume_role"})
  void aStringForPgBouncerNamesTheDriversSessionSettings(String driver, String setting)
      throws IOException {
    var options = "--dbname shop --for " + driver;

    assertThat(dsn(CLUSTER, ROUTES, options + " --route pooled").err()).contains(setting);
    assertThat(dsn(CLUSTER, ROUTES, options + " --route host-list --pgbouncer 6432").err())
        .contains(setting);
    assertThat(dsn(CLUSTER, ROUTES, options + " --route direct").err()).doesNotContain(setting);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"shop": ""} | --dbname shop --user blog | :5002/shop
          {"shop": ""} | --user shop | shop@127.0.0.1:5002
          {"*": ""} | --dbname blog | :5002/blog
          {"shop": ""} | --dbname blog --user shop | "blog" is not in pgbouncer.databases
          {"shop": ""} | --host lb | requires --dbname
          "none" | --dbname shop | "shop" is not in pgbouncer.databases
          """)
  void thePooledRouteHasOnlyTheNamedDatabases(String databases, String options, String text)
      throws IOException {
    var configuration =
        ROUTES.replace("\"socket\"", "\"databases\": %s, \"socket\"".formatted(databases));
    var invoked = dsn(CLUSTER, configuration, "--for url --route pooled " + options);

    assertThat(invoked.out() + invoked.err()).contains(text);
    assertThat(invoked.out().isEmpty()).isEqualTo(!text.contains("5002"));
  }

  private static String pgBouncer(boolean keepsStatements) {
    return """
    "pgbouncer": ["open"], "pgbouncer_processes": [{"version": "1.24.1", "prepared_statements": %s}],
    """
        .formatted(keepsStatements);
  }

  @Test
  void withoutAnAnswerOfAServerTheCertificatesOfInitAreAssumed() throws IOException {
    var cluster =
        """
        {"scope": "main", "sslmode": "verify-full", "members": [
          {"name": "db1", "role": "leader", "state": "stopped", "host": "127.0.0.1", "port": %d}]}\
        """
            .formatted(FreePorts.next());

    assertThat(dsn(cluster, ROUTES, "--for libpq --route direct").out())
        .isEqualTo(
            "host=127.0.0.1 port=5000 sslmode=verify-full sslrootcert=/etc/haproxy/ca.crt\n");
    var remote = dsn(cluster, ROUTES, "--for node-postgres --route direct --host lb");
    assertThat(remote.out())
        .endsWith("?sslmode=verify-ca&sslrootcert=/etc/haproxy/ca.crt&uselibpqcompat=true\n");
    assertThat(remote.err()).contains("do not name lb");
    assertThat(dsn(cluster, ROUTES, "--for node-postgres --route virtual-ip").err())
        .contains("Use --sslrootcert");
  }

  @Test
  void aStandbyClusterHasOnlyTheReadRoute() throws IOException {
    var cluster = CLUSTER.replace("\"leader\"", "\"standby_leader\"");

    for (var route : List.of("pooled", "direct", "virtual-ip")) {
      assertThat(dsn(cluster, ROUTES, "--for url --route " + route).err())
          .contains("is a standby cluster", "--route read");
    }
    assertThat(dsn(cluster, ROUTES, "--for url --route read").out())
        .isEqualTo("postgresql://127.0.0.1:5003?options=-c%20default_transaction_read_only%3Don\n");
  }

  @Test
  void aHostListHasUnreachableMembersIfTheirAddressIsKnown() throws IOException {
    var cluster =
        """
        {"scope": "main", "members": [
          {"name": "db1", "role": "standby_leader", "state": "streaming", "host": "fd00::1", "port": 5432},
          {"name": "db2", "state": "not heard", "api_url": "http://AGENT", "host": "fd00::2", "port": 5432},
          {"name": "db3", "state": "not heard"},
          {"name": "witness1", "state": "not heard", "api_url": "http://AGENT"}]}\
        """;
    try (var agent = RecordedAgent.start(Map.of("/cluster", cluster))) {
      var jdbc = run(agent, "dsn", "--for", "jdbc", "--route=host-list");

      assertThat(jdbc.out().lines())
          .containsExactly(
              "jdbc:postgresql://[fd00::1]:5432,[fd00::2]:5432/?targetServerType=primary&connectTimeout=1&hostRecheckSeconds=1&tcpKeepAlive=true");
      assertThat(jdbc.err())
          .contains("db3 is unreachable", "standby cluster", "socketTimeout")
          .doesNotContain("db2", "witness1");
      assertThat(run(agent, "dsn", "--for", "libpq", "--route=host-list").out())
          .startsWith("host=fd00::1,fd00::2 ");
    }
  }
}
