package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.app.tls.Authority;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code doctor} on hosts whose agents are not running. */
final class DoctorTest {
  private static final String USER = System.getProperty("user.name");

  @TempDir private Path folder = Path.of("");
  private final List<Integer> ports = new ArrayList<>();

  @BeforeEach
  void choosePorts() throws IOException {
    var sockets = new ArrayList<ServerSocket>();
    for (var i = 0; i < 5; i++) {
      sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
    }
    for (var socket : sockets) {
      ports.add(socket.getLocalPort());
      socket.close();
    }
  }

  /** Writes the configuration file of member a or b. */
  private Path file(String name, String moreOfCluster, String more) throws IOException {
    return Files.writeString(
        folder.resolve(name + ".yml"),
        """
        scope: main
        name: %s
        restapi: {listen: '127.0.0.1:%d'}
        cluster:
          data_dir: %s/state
          members: {a: '127.0.0.1:%d', b: '127.0.0.1:%d'}
          %s
        %s
        """
            .formatted(
                name,
                ports.get(name.equals("a") ? 2 : 3),
                folder,
                ports.get(0),
                ports.get(1),
                moreOfCluster,
                more));
  }

  private String postgresql() {
    return """
    postgresql:
      listen: 127.0.0.1:%d
      data_dir: %s/data
      authentication: {superuser: {password: s}, replication: {username: r, password: r}}
    """
        .formatted(ports.get(4), folder);
  }

  private static Invoked doctor(Path file, String... options) {
    var words = new ArrayList<>(List.of("doctor", "-c", file.toString(), "--user", USER));
    words.addAll(List.of(options));
    return Invoked.run(words.toArray(String[]::new));
  }

  private static List<String> errors(Invoked json) throws IOException {
    return new ObjectMapper()
        .readTree(json.out())
        .valueStream()
        .filter(it -> it.path("Status").asText().equals("error"))
        .map(it ->
            "%s: %s / %s"
                .formatted(
                    it.path("Check").asText(),
                    it.path("Finding").asText(),
                    it.required("Hint").asText()))
        .toList();
  }

  @Test
  void aGoodHostPassesNamesWhatWasNotCheckedAndStaysUnchanged() throws IOException {
    var file = file("a", "", postgresql());

    var result = doctor(file);

    assertThat(result.status()).as(result.toString()).isZero();
    assertThat(result.out())
        .contains("Member a", "unknown  cluster:", "incoming connections were not checked")
        .contains("unknown  logins:", "unknown  priority:", "Errors: 0");
    assertThat(doctor(file, "--strict").status()).isEqualTo(1);
    try (var files = Files.list(folder)) {
      assertThat(files).containsExactly(file);
    }
  }

  @Test
  void eachMistakeOfAHostIsAnErrorWithAHint() throws Exception {
    var tls = Authority.root(folder, "ca").member("a", -1, "");
    Files.createDirectories(folder.resolve("data/other"));
    Files.createFile(folder.resolve("state"));
    var file =
        file(
            "a",
            "tls: {certfile: %s, keyfile: %s, cafile: %s}"
                .formatted(tls.certFile(), tls.keyFile(), tls.caFile()),
            postgresql()
                + "  bin_dir: /nonexistent\n"
                + "watchdog: {mode: required, device: %s/watchdog}".formatted(folder));

    try (var _ = new ServerSocket(ports.get(4), 1, InetAddress.getLoopbackAddress())) {
      var result = doctor(file, "-f", "json");

      assertThat(result.status()).isEqualTo(1);
      assertThat(errors(result))
          .anyMatch(it -> it.startsWith("ports: could not bind to postgresql.listen"))
          .anyMatch(it -> it.startsWith("certificates: CN=a in cluster.tls.certfile expired"))
          .anyMatch(it -> it.matches("directories: cluster.data_dir.* is not a directory.*"))
          .anyMatch(it -> it.matches("directories: .*is not a data directory.*"))
          .anyMatch(it -> it.matches("versions: .*/nonexistent.*"))
          .anyMatch(it -> it.startsWith("watchdog: this member cannot become the leader"));
    }
  }

  @Test
  void aMissingWatchdogIsReportedOnlyWithAsynchronousReplication() throws IOException {
    var keys = postgresql() + "watchdog: {device: %s/watchdog}\n".formatted(folder);

    assertThat(doctor(file("a", "", keys + "bootstrap: {dcs: {synchronous_mode: false}}")).out())
        .contains("no watchdog is used");
    assertThat(doctor(file("a", "", keys + "bootstrap: {dcs: {synchronous_mode: quorum}}")).out())
        .contains("watchdog")
        .doesNotContain("no watchdog is used");
  }

  @Test
  void rootTestsPermissionsAsTheUserOfTheService() throws IOException {
    assumeThat(USER).isEqualTo("root");
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
    var file = file("a", "", "");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));

    assertThat(errors(Invoked.run("doctor", "-c", file.toString(), "-f", "json")))
        .satisfiesExactly(
            it -> assertThat(it).contains("user postgres cannot read the configuration file"),
            it -> assertThat(it).contains("cannot write to cluster.data_dir", "install -d"));
    assertThat(Invoked.run("doctor", "-c", file.toString(), "--user", "no-such-user").err())
        .contains("could not run the checks as user no-such-user");
  }

  @Test
  void hostsThatListenAtTheSameTimeReachEachOther() throws IOException {
    var a = file("a", "", "");
    var b = file("b", "", "");

    var other =
        CompletableFuture.supplyAsync(
            () -> doctor(b, "--listen", "4", "-v"), Thread::startVirtualThread);
    var own = doctor(a, "--listen", "4", "-v");

    assertThat(List.of(own.out(), other.join().out()))
        .allSatisfy(it ->
            assertThat(it)
                .containsPattern("ok +ports: the agent port of . .* is reachable")
                .containsPattern("ok +ports: cluster.listen .* was reached from 127.0.0.1"));
  }

  @Test
  void aClusterWhoseAgentsAreAllGoneIsAnError() throws IOException {
    Files.createFile(Files.createDirectory(folder.resolve("state")).resolve("voter.json"));
    assertThat(errors(doctor(file("a", "", ""), "-f", "json")))
        .anyMatch(it -> it.contains("is not responding"));
  }

  @Test
  void anInvalidOrMissingFileIsAnError() throws IOException {
    assertThat(errors(doctor(file("a", "listen: [x]", ""), "-f", "json")))
        .singleElement()
        .asString()
        .contains("configuration: ", "cluster.listen");
    assertThat(errors(doctor(folder.resolve("none.yml"), "-f", "json"))).isNotEmpty();
    assertThat(doctor(file("a", "", ""), "--listen", "-1").status()).isEqualTo(2);
  }

  @Test
  void anAgentThatRefusesTheLoginIsAnErrorAndAnOldOneIsNotChecked() throws IOException {
    for (var answer : Map.of("401 no auth header received", 1, "501 Unsupported", 0).entrySet()) {
      try (var agent =
          RecordedAgent.start(
              Map.of(
                  "/cluster",
                  "{\"scope\": \"main\", \"members\": [{\"name\": \"a\", \"role\": \"leader\"}]}",
                  "/patroni",
                  "{\"patroni\": {\"scope\": \"main\", \"name\": \"a\", \"version\": \"0.2.0\"}}",
                  "/explain",
                  "{}",
                  "/doctor",
                  answer.getKey()))) {
        var result = doctor(file("a", "", ""), "--url", agent.url());

        assertThat(result.status()).as(result.toString()).isEqualTo(answer.getValue());
        assertThat(result.out()).contains("the host was not checked");
        assertThat(Invoked.run("apply-tls", "--force", "--url", agent.url()).err())
            .contains("could not read cluster.tls of a", "Nothing was changed");
      }
    }
  }

  private static RecordedAgent agent(String name, String status, String findings)
      throws IOException {
    var answers =
        new HashMap<>(
            Map.of(
                "/cluster",
                "{'scope': 'main', 'members': [{'name': 'a', 'role': 'leader'}, {'name': 'b'}]}",
                "/patroni",
                "{%s 'patroni': {'scope': 'main', 'name': '%s'}}".formatted(status, name),
                "/explain",
                "{}",
                "/doctor",
                "{'findings': [%s], 'settings': {'key': '%s'}}".formatted(findings, name)));
    answers.replaceAll((_, it) -> it.replace('\'', '"'));
    return RecordedAgent.start(answers);
  }

  @Test
  void conditionsAreShownOnceAndInTheOrderOfTheAgents() throws IOException {
    var findings =
        "{'member': 'b', 'check': 'cluster', 'status': 'error', 'finding': 'the cause, for 3 s'},"
            + " {'member': 'a', 'check': 'cluster', 'status': 'warning', 'finding': 'its effect'}";
    try (var a = agent("a", "", findings);
        var b = agent("b", "", findings.replace('3', '4'))) {
      assertThat(doctor(file("b", "", ""), "--url", b.url(), "--url", a.url()).out())
          .containsOnlyOnce("the cause")
          .containsSubsequence("the cause", "its effect");
    }
  }

  @Test
  void aMemberThatIsCutOffDoesNotSpeakForTheCluster() throws IOException {
    var alarm = "{'check': 'cluster', 'status': 'error', 'finding': 'The cluster has no leader'}";
    try (var a = agent("a", "", "");
        var b = agent("b", "'cluster_unlocked': true,", alarm)) {
      assertThat(doctor(file("b", "", ""), "--url", b.url(), "--url", a.url()).out())
          .contains(
              "b knows no leader, although a is the leader", "key differs between the members")
          .doesNotContain("The cluster has no leader");
    }
  }
}
