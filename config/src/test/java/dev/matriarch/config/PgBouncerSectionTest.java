package dev.matriarch.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.settings.PgBouncerSettings;
import dev.matriarch.config.yaml.Problem;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PgBouncerSectionTest {
  private static final String WITNESS =
      """
      scope: main
      name: a
      restapi: {listen: 127.0.0.1}
      cluster: {members: {a: 127.0.0.1}, data_dir: /srv/agent}
      """;
  private static final String MEMBER =
      WITNESS
          + """
          postgresql:
            listen: 127.0.0.1:5432
            data_dir: /srv/data
            authentication: {superuser: {password: s}, replication: {username: r, password: r}}
          """;
  private static final String SOCKET = "pgbouncer:\n  socket: /run/.s.PGSQL.6432\n";

  private static PgBouncerSettings read(String section) {
    var loaded = Loading.loaded(SettingsLoader.parse(MEMBER + section));
    assertThat(loaded.warnings()).noneMatch(it -> it.contains("pgbouncer"));
    return loaded.settings().pgBouncer();
  }

  private static Problem problem(String yaml) {
    var problems = Loading.problems(yaml);
    assertThat(problems).hasSize(1);
    return problems.getFirst();
  }

  @Test
  void withoutTheSectionNothingIsControlled() {
    assertThat(read("")).isEqualTo(PgBouncerSettings.NONE);
    assertThat(read("pgbouncer:\n")).isEqualTo(PgBouncerSettings.NONE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "  databases:\n", "  databases: {}\n"})
  void allDatabasesAreServedByDefault(String databases) {
    var settings = read(SOCKET + databases);

    assertThat(settings.sockets()).containsExactly(Path.of("/run/.s.PGSQL.6432"));
    assertThat(settings.databases()).isEqualTo(Map.of("*", ""));
  }

  @Test
  void eachProcessIsControlledOnce() {
    var settings =
        read("pgbouncer: {socket: [/a/.s.PGSQL.6432, /b/.s.PGSQL.6432, /a//./.s.PGSQL.6432]}");

    assertThat(settings.sockets())
        .containsExactly(Path.of("/a/.s.PGSQL.6432"), Path.of("/b/.s.PGSQL.6432"));
  }

  @Test
  void databasesAreReadAsPeopleWriteThem() {
    var databases =
        """
          databases:
            app: pool_size=40  # a comment
            bare:
            empty: ''
            my-app.v2: dbname = 'it''s host=x' user=app
            2024: dbname=archive
            folded: >
              dbname=app
              pool_size=5
            "*": pool_size=2
        """;

    assertThat(read(SOCKET + databases).databases())
        .isEqualTo(
            Map.of(
                "app", "pool_size=40",
                "bare", "",
                "empty", "",
                "my-app.v2", "dbname = 'it''s host=x' user=app",
                "2024", "dbname=archive",
                "folded", "dbname=app pool_size=5",
                "*", "pool_size=2"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{socket: /var/run/postgresql}",
        "{socket: .s.PGSQL.6432}",
        "{socket: 6432}",
        "{socket: 'localhost:6432'}",
        "{socket: /}",
        "{socket: /run/.s.PGSQL.0}",
        "{socket: []}",
        "{socket: [/run/.s.PGSQL.6432, /run]}",
        "{databases: {app: ''}}"
      })
  void theSocketMustBeAPathThatPsqlCanReach(String section) {
    var problem = problem(MEMBER + "pgbouncer: " + section);

    assertThat(problem.path()).isEqualTo("pgbouncer.socket");
    assertThat(problem.allowed()).contains("/var/run/postgresql/.s.PGSQL.6432");
  }

  @Test
  void aWitnessCannotControlOne() {
    assertThat(problem(WITNESS + SOCKET).allowed()).contains("witness");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          app: host=db1 | Remove host
          app: dbname=app port = 5433 | Remove port
          app: connect_query='select 1' | Remove connect_query
          app: pool_size | as in pgbouncer.ini
          app: dbname='app | as in pgbouncer.ini
          app: dbname='a'host=db1 | as in pgbouncer.ini
          app: "dbname=app\\n[pgbouncer]" | on one line
          "a\\nb": dbname=app | on one line
          "": dbname=app | on one line
          pgbouncer: dbname=app | console
          """)
  void anEntryCannotChangeTheTargetOrBreakTheFile(String entry, String advice) {
    assertThat(problem(MEMBER + SOCKET + "  databases:\n    " + entry).allowed()).contains(advice);
  }

  @ParameterizedTest
  @ValueSource(strings = {"[app, shop]", "app", "{app: {pool_size: 5}}"})
  void otherShapesOfDatabasesAreRejected(String databases) {
    assertThat(problem(MEMBER + SOCKET + "  databases: " + databases).path())
        .startsWith("pgbouncer.databases");
  }

  @Test
  void aProblemDoesNotShowAPassword() {
    var problem = problem(MEMBER + SOCKET + "  databases: {app: user=a password=sesame host=db1}");

    assertThat(problem.format()).doesNotContain("sesame");
  }
}
