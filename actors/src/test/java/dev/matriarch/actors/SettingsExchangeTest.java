package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.actors.settings.ClusterTrial;
import dev.matriarch.actors.settings.LeaderComparison;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.ProfileQuery;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.explain.Members;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.settings.ServerProfile;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.StatusBuilder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Members a and b have real servers; c never answers. Each test restores what it changes. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("postgres")
class SettingsExchangeTest {
  private static final String LOCAL = "host all all 127.0.0.1/32 scram-sha-256";

  private final ActorTestKit kit = TestSystem.withManualTime();
  private final Map<NodeId, ActorRef<SettingsExchange.Command>> actors = new ConcurrentHashMap<>();
  private final Map<NodeId, SettingsExchange> exchanges = new HashMap<>();
  private final Problems problems = new Problems();
  private TestHost a;
  private TestHost b;
  private volatile Map<String, Object> current = Map.of();

  @BeforeAll
  void start() throws Exception {
    a = new TestHost("a");
    b =
        new TestHost(
            "b",
            TestPlace.directory("matriarch-actors"),
            ", maintenance_work_mem: 9MB",
            """
                pgbouncer: {username: lookup, password: secret}
            pgbouncer: {socket: /unused/.s.PGSQL.1}
            """);
    for (var host : List.of(a, b)) {
      PgFixture.assertDone(
          host.postgres.initialise(
              host.dynamic(), () -> HostClock.bootMillis() + 600_000, _ -> {}));
      var exchange =
          new SettingsExchange(
              host.name(),
              it -> Optional.ofNullable(actors.get(it)),
              Optional.of(host.postgres),
              () -> view(host));
      exchanges.put(host.name(), exchange);
      actors.put(host.name(), kit.spawn(exchange.behavior(problems)));
    }
  }

  @AfterAll
  void stop() throws Exception {
    kit.shutdownTestKit();
    a.close();
    b.close();
  }

  @AfterEach
  void reset() {
    current = Map.of();
  }

  private Optional<NodeView> view(TestHost host) {
    var members = new TreeMap<NodeId, MemberStatus>();
    for (var node : List.of(Members.A, Members.B, Members.C)) {
      var ability = Optional.of(Ability.FREE).filter(_ -> !node.equals(Members.C));
      members.put(
          node,
          new StatusBuilder(node)
              .running(PgRole.REPLICA, 1)
              .postgres(Optional.of(host.endpoint()))
              .ability(ability)
              .build());
    }
    var base = Members.healthy().view();
    return Optional.of(
        new NodeView(
            "test",
            Objects.requireNonNull(members.get(host.name())),
            base.detail(),
            false,
            Duration.ZERO,
            base.leader(),
            Optional.empty(),
            members,
            base.unreachable(),
            base.configured(),
            base.record(),
            Optional.empty(),
            DynamicSettingsReader.read(current).settings(),
            Duration.ZERO,
            "",
            base.writePath(),
            base.failovers(),
            Optional.empty()));
  }

  private List<String> refusals(Map<String, Object> config) {
    return new ClusterTrial(
            Optional.of(a.postgres), () -> view(a), Objects.requireNonNull(exchanges.get(a.name())))
        .refusals(current, config);
  }

  private static Map<String, Object> parameters(Map<String, Object> values) {
    return Map.of("postgresql", Map.of("parameters", values));
  }

  private static Map<String, Object> hba(String... lines) {
    return Map.of("postgresql", Map.of("pg_hba", List.of(lines)));
  }

  @Test
  void aChangeIsRefusedByTheMemberThatCouldNotStartWithIt() throws Exception {
    b.execute("ALTER SYSTEM SET superuser_reserved_connections = 40");
    try {
      assertThat(refusals(parameters(Map.of("max_connections", 30))))
          .singleElement()
          .asString()
          .startsWith("b: ")
          .contains("must be less than");
    } finally {
      b.execute("ALTER SYSTEM RESET ALL");
    }
  }

  @Test
  void onlyAccessRulesAreRefusedIfTheirProposerCannotTryThem() throws Exception {
    var changes =
        Map.of("postgresql.conf", parameters(Map.of("work_mem", "5MB")), "PG_VERSION", hba(LOCAL));
    for (var change : changes.entrySet()) {
      for (var host : List.of(a, b)) {
        var file = host.dataDir().resolve(change.getKey());
        var aside = Files.move(file, file.resolveSibling("aside"));
        try {
          assertThat(refusals(change.getValue()))
              .as("%s without %s", host.name(), file)
              .hasSize(host == a && change.getKey().equals("PG_VERSION") ? 1 : 0)
              .allMatch(it -> it.startsWith("a: could not try the change"));
          assertThat(refusals(Map.of("ttl", 20))).isEmpty();
        } finally {
          Files.move(aside, file);
        }
      }
    }
  }

  @Test
  void theSettingsOfEachRoleAreTried() {
    var keys =
        Map.of(
            "pg_hba_primary", List.of(LOCAL, "host all all all scram-sha-256 unknown=1"),
            "parameters_replica", Map.of("work_mem", "much"));

    assertThat(refusals(Map.of("postgresql", keys)))
        .anyMatch(it -> it.contains("unknown") && it.endsWith("(with postgresql.*_primary)"))
        .anyMatch(it -> it.contains("work_mem") && it.endsWith("(with postgresql.*_replica)"));
  }

  @Test
  void anOldFaultDoesNotBlockAnotherChange() {
    var faulty = parameters(Map.of("wrk_mem", "1MB", "archive_command", true));
    assertThat(refusals(faulty)).hasSize(2).allMatch(it -> it.startsWith("a, b: "));
    current = faulty;
    assertThat(
            refusals(parameters(Map.of("wrk_mem", "1MB", "archive_command", true, "jit", false))))
        .isEmpty();
  }

  @Test
  void aPauseIsNotTriedAndNeitherPatroniNorALostMemberIsAwaited() {
    var asked = new ArrayList<NodeId>();
    var trial =
        new ClusterTrial(
            Optional.empty(),
            () -> view(a).filter(_ -> asked.isEmpty()),
            (member, _) -> {
              asked.add(member);
              return new CompletableFuture<>();
            });
    var faulty = new HashMap<>(parameters(Map.of("wrk_mem", "1MB")));
    var before = Map.copyOf(faulty);
    faulty.put("pause", true);
    assertThat(trial.refusals(before, faulty)).isEmpty();
    assertThat(asked).isEmpty();

    assertThat(trial.refusals(Map.of(), faulty)).isEmpty();
    assertThat(asked).containsExactly(b.name());
  }

  @Test
  void postgresJudgesTheLinesOfPgHba() throws Exception {
    var postmaster = a.postmaster();
    assertThat(
            refusals(
                hba(LOCAL, "host all all 192.0.2.0/24 md5", "hostssl all all 192.0.2.0/24 md5")))
        .isEmpty();
    assertThat(refusals(hba(LOCAL, "host all all 192.0.2.0/24 md5 color=red")))
        .singleElement()
        .asString()
        .contains("a, b: postgresql.pg_hba: line 2", "color");
    Files.writeString(a.dataDir().resolve("admins"), "alice\n");
    assertThat(refusals(hba(LOCAL, "host all @admins 192.0.2.0/24 md5")))
        .singleElement()
        .asString()
        .startsWith("b: ")
        .contains("admins");
    assertThat(a.postmaster()).isEqualTo(postmaster);
  }

  @Test
  void linesThatLockOutPgBouncerAreRefused() {
    current = hba(LOCAL);
    assertThat(refusals(hba("host all all 192.0.2.0/24 md5")))
        .singleElement()
        .asString()
        .startsWith("b: ")
        .contains("any application", LOCAL);
    assertThat(refusals(hba("host all lookup all reject", LOCAL)))
        .as("the agent admits a role that is reserved in this way")
        .isEmpty();
    assertThat(refusals(hba("host all app 127.0.0.0/8 md5")))
        .singleElement()
        .asString()
        .contains("the role lookup");
    assertThat(refusals(hba("host shop app,lookup 127.0.0.0/8 md5"))).isEmpty();
  }

  @Test
  void pgBouncerJudgesItsDatabases() {
    assumeTrue(Files.isExecutable(Path.of("/usr/sbin/pgbouncer")), "without pgbouncer");
    assertThat(
            refusals(
                Map.of(
                    "pgbouncer",
                    Map.of("databases", Map.of("app", "pool_size=4", "shop", "pool_sise=4")))))
        .singleElement()
        .asString()
        .contains("b: PgBouncer rejects pgbouncer.databases.shop", "pool_sise");
  }

  @Test
  void aNewRepositoryMustBeWritableAndIsNotCreated() throws Exception {
    var directory = Files.createDirectory(a.root().resolve("backup"));
    PgFixture.own(directory);
    var config =
        Map.<String, Object>of(
            "backup", Map.of("stanza", "main", "repository", directory + "/new"));
    assertThat(refusals(config)).isEmpty();
    assertThat(directory).isEmptyDirectory();

    assertThat(directory.toFile().setReadOnly()).isTrue();
    assertThat(refusals(config))
        .singleElement()
        .asString()
        .contains("a, b: backup.repository", "cannot write to the directory " + directory);
  }

  @Test
  void aLastingDifferenceIsAConditionUntilItIsRemoved() throws Exception {
    var comparison = new LeaderComparison(b.postgres, problems);
    var file = b.dataDir().resolve("pg_hba.conf");
    var lines = Files.readString(file);
    try {
      for (var setting :
          List.of(
              "work_mem = '5MB'",
              "timezone = 'Asia/Tokyo'",
              "log_line_prefix = 'sesame'",
              "log_directory = 'own'",
              "max_files_per_process = 99")) {
        b.execute("ALTER SYSTEM SET " + setting);
      }
      Files.writeString(
          file, lines + "host all app 127.0.0.1/32 md5\nhost all app 192.0.2.0/24 md5\n");
      reload("5MB");
      assertThat(compare(comparison)).isEmpty();
      assertThat(compare(comparison))
          .satisfiesExactly(
              it ->
                  assertThat(it)
                      .matches(
                          ".*parameters: log_line_prefix has another value; timezone is"
                              + " 'asia/tokyo' [^;]*; work_mem is '5MB' .leader: '4MB'."),
              it ->
                  assertThat(it)
                      .endsWith(
                          "pg_hba.conf: line %d is not in the leader's file"
                              .formatted(lines.lines().count() + 2)));
    } finally {
      b.execute("ALTER SYSTEM RESET ALL");
      Files.writeString(file, lines);
      reload("4MB");
    }
    assertThat(compare(comparison)).isEmpty();
  }

  @Test
  void userNameMapsAreComparedAlsoWithAMissingFile() throws Exception {
    assumeTrue(Integer.parseInt(a.query("SHOW server_version_num")) >= 150_000, "before 15");
    var comparison = new LeaderComparison(b.postgres, problems);
    var leaders = a.dataDir().resolve("pg_ident.conf");
    var own = b.dataDir().resolve("pg_ident.conf");
    var lines = Files.readString(leaders);
    var aside = Files.move(own, own.resolveSibling("aside"));
    try {
      Files.writeString(leaders, "admins daemon postgres\n");
      assertThat(compare(comparison)).isEmpty();
      assertThat(compare(comparison))
          .singleElement()
          .asString()
          .endsWith("pg_ident.conf: line 1 of the leader's file is missing");
      Files.writeString(own, "# The same.\nadmins  daemon  postgres\n");
      PgFixture.own(own);
      assertThat(compare(comparison)).isEmpty();
      Files.setPosixFilePermissions(own, Set.of());
      assertThat(compare(comparison)).isEmpty();
      assertThat(compare(comparison)).singleElement().asString().contains("pg_ident.conf");
    } finally {
      Files.writeString(leaders, lines);
      Files.move(aside, own, StandardCopyOption.REPLACE_EXISTING);
    }
  }

  /** The servers share one installation, so the leader's other versions are made up. */
  @Test
  void softwareDiffersOnlyIfADatabaseUsesIt() throws Exception {
    var own = new ProfileQuery(b.postgres).read(b.dynamic());
    assumeTrue(own.software().containsKey("the collation version of ICU"), "without ICU");
    var software = new HashMap<>(own.software());
    software.replaceAll((name, version) -> name.matches(".*(hstore|citext|ICU)") ? "99" : version);
    var leader =
        new ServerProfile(
            own.parameters(),
            own.exempt(),
            own.rules(),
            own.memberAddresses(),
            software,
            own.maps());
    var found = new Problems();
    var comparison = new LeaderComparison(b.postgres, found);
    comparison.compare(leader, b.dynamic(), true, Duration.ZERO);
    comparison.compare(leader, b.dynamic(), true, Duration.ZERO);
    assertThat(found.all()).isEmpty();

    b.execute("CREATE DATABASE shop TEMPLATE template0 ENCODING UTF8 LOCALE 'C'");
    try (var shop = b.postgres.local().in("shop").open("test", TestHost.PATIENCE)) {
      Sql.execute(
          shop,
          "CREATE EXTENSION hstore SCHEMA public; CREATE TABLE public.t (name text COLLATE"
              + " \"de-x-icu\")");
    }
    comparison.compare(leader, b.dynamic(), true, Duration.ofHours(1));
    comparison.compare(leader, b.dynamic(), true, Duration.ofHours(1));
    assertThat(found.all())
        .singleElement()
        .asString()
        .contains("ICU", "the extension hstore", "the library hstore", "(leader: 99)")
        .doesNotContain("citext");
    assertThat(LeaderComparison.missingSoftware(found)).isEmpty();
  }

  @Test
  void aLocaleThatADatabaseNeedsAndTheHostLacksIsNamed() throws Exception {
    var leader = new ProfileQuery(b.postgres).read(b.dynamic());
    var found = new Problems();
    var comparison = new LeaderComparison(b.postgres, found);
    b.execute("CREATE DATABASE abroad TEMPLATE template0");
    try {
      b.execute("UPDATE pg_database SET datcollate = 'xx_XX.UTF-8' WHERE datname = 'abroad'");

      comparison.compare(leader, b.dynamic(), true, Duration.ZERO);
      comparison.compare(leader, b.dynamic(), true, Duration.ZERO);
    } finally {
      b.execute("DROP DATABASE abroad");
    }

    assertThat(found.all()).singleElement().asString().contains("locale xx_XX.UTF-8 is missing");
    comparison.forget(false);
    assertThat(LeaderComparison.missingSoftware(found)).as("without a leader").isPresent();
    comparison.forget(true);
    assertThat(found.all()).isEmpty();
  }

  @Test
  void aLibraryThatADatabaseUsesAndTheHostLacksIsMissingSoftware() throws Exception {
    var own = new ProfileQuery(b.postgres).read(b.dynamic());
    var software = new HashMap<>(own.software());
    software.put("the library absent", "installed");
    var leader =
        new ServerProfile(
            own.parameters(),
            own.exempt(),
            own.rules(),
            own.memberAddresses(),
            software,
            own.maps());
    var found = new Problems();
    var comparison = new LeaderComparison(b.postgres, found);
    b.execute("CREATE FUNCTION public.needy() RETURNS int LANGUAGE sql AS 'SELECT 1'");
    try {
      b.execute("UPDATE pg_proc SET probin = '$libdir/absent' WHERE proname = 'needy'");

      comparison.compare(leader, b.dynamic(), true, Duration.ZERO);
      comparison.compare(leader, b.dynamic(), true, Duration.ZERO);
    } finally {
      b.execute("DROP FUNCTION public.needy");
    }

    assertThat(LeaderComparison.missingSoftware(found)).get().asString().contains("library absent");
  }

  private void reload(String workMem) throws Exception {
    b.execute("SELECT pg_reload_conf()");
    TestHost.eventually("the reload", () -> b.answers("SHOW work_mem", workMem));
  }

  private List<String> compare(LeaderComparison comparison) throws Exception {
    Objects.requireNonNull(exchanges.get(b.name())).compare(comparison);
    return problems.all().stream().map(Condition::text).toList();
  }
}
