package dev.matriarch.multijvm.life;

import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/** Switchovers, configuration, restarts and maintenance. */
record Routine(Life life) {
  static final int SERIES_LENGTH = 24;

  /** Time for the command to start. */
  private static final Duration SCHEDULED_IN = Duration.ofSeconds(12);

  void look() {
    List.of(
            "list",
            "explain",
            "history",
            "history -e",
            "slots",
            "show-config",
            "print-config haproxy",
            "print-config prometheus")
        .forEach(life::matriarch);
    life.terminal()
        .asPostgres(
            life.leader(),
            "curl",
            "-s",
            "http://%s/cluster".formatted(life.leader().place().rest()));
    life.require("the leader in top", life.terminal().top(life.leader()).contains("leader"));
    life.require("the web UI", life.anyMember().rest().get("/ui/").ok());
  }

  /** With {@code switchover} or {@code failover}. */
  void changeLeader(String command) {
    var candidate = life.anyStandby();
    life.matriarch("%s --candidate %s --force".formatted(command, candidate));
    life.await(candidate + " to be the primary", candidate.rest()::isPrimary);
  }

  /** Each as soon as the leader accepts it, and without the seconds that a command takes. */
  void switchoverSeries() {
    var password =
        UncheckedFiles.read(life.leader().file())
            .replaceFirst("(?s).*username: admin\\s+password: '?(\\w+).*", "$1");
    for (var count = 0; count < SERIES_LENGTH; count++) {
      var leader = life.leader();
      life.await("a candidate for a switchover", () -> switchesOver(leader, password));
      life.applications().awaitCommit();
    }
  }

  private boolean switchesOver(JvmNode leader, String password) {
    var output =
        life.terminal()
            .asPostgres(
                leader,
                "curl",
                "-sSw",
                " %{http_code}",
                "--user",
                "admin:" + password,
                "--json",
                "{\"leader\": \"%s\"}".formatted(leader),
                "http://%s/switchover".formatted(leader.place().rest()))
            .strip();
    life.require(
        "a switchover or a refusal, but got: " + output, output.matches("(?s).* (200|412)"));
    return output.endsWith(" 200");
  }

  void scheduledSwitchover() {
    life.matriarch(
        "switchover --candidate %s --scheduled %s --force"
            .formatted(life.anyStandby(), in(Duration.ofDays(1))));
    life.matriarch("flush switchover");
    changeLeader("switchover --scheduled " + in(SCHEDULED_IN));
  }

  private static Instant in(Duration time) {
    return Instant.now().plus(time).truncatedTo(ChronoUnit.SECONDS);
  }

  /** Raises or lowers a limit, which needs different orders of restarts. */
  void parameter() {
    var show = "SHOW max_connections";
    var now = Integer.parseInt(life.leader().query(show).getFirst());
    var value = Integer.toString(now + (life.random().nextBoolean() ? 5 : -5));
    life.matriarch("edit-config -p max_connections=" + value);
    life.matriarch("restart --rolling --pending --force");
    life.cluster().nodes().forEach(it -> awaitValue(it, show, value));
  }

  private void awaitValue(JvmNode node, String query, String value) {
    life.await(
        "%s to return %s on %s".formatted(query, value, node),
        () -> node.tryQuery(query).equals(Optional.of(value)));
  }

  void reload() {
    var node = life.anyMember();
    var value = life.random().nextInt(5, 64) + "MB";
    node.edit(text ->
        text.replaceFirst(
            "(    work_mem: .*\n)?    ssl:", "    work_mem: %s\n    ssl:".formatted(value)));
    life.terminal().matriarch(node, "--validate-config " + node.file());
    node.hangUp();
    awaitValue(node, "SHOW work_mem", value);
  }

  /** The restart ends the sessions that were opened with the old passwords. */
  void passwords() {
    var password = "p" + life.random().nextLong(Long.MAX_VALUE);
    for (var role : List.of("postgres", "replicator", "rewinder")) {
      life.sql(life.leader(), "ALTER ROLE %s PASSWORD '%s'".formatted(role, password));
    }
    life.inspection().awaitDoctorRed(life.anyMember(), "password");
    for (var node : life.cluster().nodes()) {
      node.edit(text ->
          text.replaceAll(
              "(username: (postgres|replicator|rewinder)\\s+password:) .*", "$1 " + password));
    }
    life.matriarch("reload");
    life.matriarch("restart --rolling --force");
  }

  /** One member is down meanwhile, and has to catch up. */
  void rotation() {
    var absent = life.anyStandby();
    var show = "password show superuser";
    var before = life.matriarch(show);
    var logins = loginSettings(absent);
    life.hosts().stopAgent(absent);
    life.matriarch("password rotate all --force");
    absent.start();
    life.inspection().awaitWhole();
    life.await("the reload of its PgBouncer", () -> !loginSettings(absent).equals(logins));
    life.require("a new password", !life.terminal().matriarch(absent, show).equals(before));
  }

  /** This entry has a checksum of what PgBouncer has loaded. */
  private List<String> loginSettings(JvmNode node) {
    var databases = life.hosts().poolers().console(node, "SHOW DATABASES");
    return databases.lines().filter(it -> it.startsWith("matriarch_end|")).toList();
  }

  void certificates() {
    var directory = Initialized.directory(life.cluster());
    if (life.cluster().usesEtcd()) {
      renewOnline(directory);
    }
    life.matriarch("certificate renew " + directory);
    for (var node : life.cluster().nodes()) {
      life.terminal()
          .matriarch(
              node,
              "install --certificates --to %s %s"
                  .formatted(Hosts.etc(node), directory.resolve(node.name())));
    }
    life.matriarch("reload");
  }

  /** One member has lost its key in etcd meanwhile, and must not be forgotten. */
  private void renewOnline(Path directory) {
    var absent = life.anyStandby();
    var served = absent.stateDir().resolve("member.pem");
    var before = UncheckedFiles.read(served);
    life.hosts().stopAgent(absent);
    life.await(
        "the key of %s to expire".formatted(absent),
        () -> life.cluster().awaitView(life.leader()).member(absent.name()).isEmpty());
    var output = life.matriarch("certificate renew %s --online".formatted(directory));
    life.require("a note on " + absent, output.contains(absent + " is unreachable"));
    absent.start();
    life.await("the renewed certificate", () -> !UncheckedFiles.read(served).equals(before));
    life.inspection().awaitWhole();
  }

  void scheduledRestart() {
    var node = life.anyMember();
    var started = node.query("SELECT pg_postmaster_start_time()").getFirst();
    life.matriarch("restart %s --scheduled %s --force".formatted(node, in(Duration.ofDays(1))));
    life.matriarch("flush restart");
    life.matriarch("restart %s --scheduled %s --force".formatted(node, in(SCHEDULED_IN)));
    awaitValue(node, "SELECT pg_postmaster_start_time() > '%s'".formatted(started), "t");
  }

  void restartAgents() {
    var timeline = life.cluster().timeline();
    life.matriarch("restart-agent");
    life.matriarch("version trial");
    life.require("no failover", life.cluster().awaitTimeline(life.leader()) == timeline);
  }

  void reboot() {
    var node = life.anyMember();
    life.hosts().stopAgent(node);
    life.hosts().powerOff(node);
    life.applications().awaitCommit();
    life.hosts().powerOn(node);
  }

  void pause() {
    life.matriarch("pause --wait");
    life.inspection().awaitForecast(life.anyMember(), false);
    life.inspection().awaitDoctorRed(life.anyMember(), "paused");
    life.cluster().nodes().forEach(life.hosts()::stopAgent);
    life.applications().awaitCommit();
    life.cluster().startAll();
    life.inspection().awaitWhole();
    life.matriarch("resume");
  }

  void maintenance() {
    var node = life.anyStandby();
    life.matriarch("maintenance %s on".formatted(node));
    life.await("/replica to fail", () -> node.rest().get("/replica").status() == 503);
    life.stopPostgres(node);
    life.applications().awaitCommit();
    life.matriarch("maintenance %s off".formatted(node));
  }
}
