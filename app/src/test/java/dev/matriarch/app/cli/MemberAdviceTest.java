package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The {@code member} commands keep HAProxy's file current, and say how to put it into effect. */
final class MemberAdviceTest {
  private static final String RELOAD = "ssh HAPROXY_HOST systemctl reload haproxy";
  private static final String PRINT =
      "matriarch print-config haproxy --haproxy-bind ADDRESS >haproxy.cfg && scp";
  private static final String CERTIFICATES =
      """
      {"current": [], "revocations": [], "virtualIps": [], "pending": [], "warnings": [], "operators": []}
      """;
  private static final String CONFIG =
      """
      {"maintenance": ["node2", "node3"], "pgbouncer": {"socket": "/var/run/postgresql/.s.PGSQL.6432"}}
      """;
  private static final String STATUS =
      """
      {"state": "running", "role": "primary", "server_version": 150004, "patroni": {"version": "4.1.0", "scope": "main", "name": "node1"}}
      """;
  private static final String NOT_STARTED =
      ", {\"name\": \"node4\", \"role\": \"replica\", \"state\": \"not heard\"}";

  @TempDir private Path folder = Path.of("");
  private List<String> posted = List.of();

  @BeforeAll
  static void findExamples() {
    System.setProperty("matriarch.home", "../deploy/src/main/dist");
  }

  @AfterAll
  static void forgetExamples() {
    System.clearProperty("matriarch.home");
  }

  @BeforeEach
  void writeDirectory() throws IOException {
    init("main");
    var own = folder.resolve("main/node1");
    Files.writeString(
        folder.resolve("own.yml"),
        Files.readString(own.resolve("matriarch.yml")).replace("/etc/matriarch", own.toString()));
  }

  private void init(String name) {
    var words =
        "init %s 192.0.2.1 192.0.2.2 192.0.2.3 --no-secure --pgbouncer --dir".formatted(name);
    assertThat(invoke(words, folder.resolve(name).toString()).status()).isZero();
  }

  private static Invoked invoke(String words, String... more) {
    return Invoked.run(
        Stream.concat(Stream.of(words.split(" ")), Stream.of(more)).toArray(String[]::new));
  }

  private Path file() {
    return folder.resolve("main/client/haproxy.cfg");
  }

  private Invoked member(String words, String moreReported, Integer... after) throws IOException {
    return memberIn("main", words, moreReported, List.of(after));
  }

  /**
   * @param after the last byte of each member's address, where 9 is a new host of node3
   */
  private Invoked memberIn(String directory, String words, String moreReported, List<Integer> after)
      throws IOException {
    var cluster =
        """
        {"scope": "main", "members": [
          {"name": "node1", "role": "leader", "state": "running", "host": "192.0.2.1", "port": 5432, "api_url": "http://AGENT/patroni"},
          {"name": "node2", "role": "replica", "state": "not heard", "host": "192.0.2.2", "port": 5433, "api_url": "http://127.0.0.1:1/patroni"},
          {"name": "node3", "role": "replica", "state": "not heard", "host": "192.0.2.3", "port": 5432, "api_url": "http://127.0.0.1:1/patroni"}%s]}
        """
            .formatted(moreReported);
    var members =
        after.stream()
            .map(it -> "\"node%d\": \"192.0.2.%d:7400\"".formatted(it == 9 ? 3 : it, it))
            .collect(Collectors.joining(", ", "{", "}"));
    var recorded = new HashMap<>(Map.of("/cluster", cluster, "/members", members));
    recorded.putAll(Map.of("/config", CONFIG, "/patroni", STATUS, "/certificates", CERTIFICATES));
    try (var agent = RecordedAgent.start(recorded)) {
      var result =
          invoke(
              "member " + words + " --force",
              "--url=" + agent.url(),
              "--config-file=" + folder.resolve("own.yml"),
              "--dir=" + folder.resolve(directory));
      posted = agent.posted();
      return result;
    }
  }

  @Test
  void addedMembersAreInTheFileBeforeTheyRun() throws IOException {
    var first = member("add node4=192.0.2.4", "", 1, 2, 3, 4);
    member("add node5=192.0.2.5", NOT_STARTED, 1, 2, 3, 4, 5);

    assertThat(first.out())
        .as(first.err())
        .contains("scp -p %s HAPROXY_HOST:/etc/haproxy/".formatted(file()), RELOAD)
        .containsOnlyOnce("\n4. ");
    assertThat(file())
        .content()
        .contains(
            "node2 192.0.2.2:5433",
            "node4 192.0.2.4:5432",
            "node4 192.0.2.4:6432",
            "node5 192.0.2.5:6432");
    assertThat(Files.getAttribute(file(), "unix:mode")).isEqualTo(0100644);
  }

  @Test
  void theFileKeepsItsAddress() throws IOException {
    var words = "init shared 192.0.2.1 192.0.2.2 192.0.2.3 --haproxy-bind 192.0.2.10 --dir";
    assertThat(invoke(words, folder.resolve("shared").toString()).status()).isZero();
    Files.copy(
        folder.resolve("shared/client/haproxy.cfg"), file(), StandardCopyOption.REPLACE_EXISTING);
    member("remove node3", "", 1, 2);
    assertThat(file())
        .content()
        .contains("bind 192.0.2.10:5000", "bind 192.0.2.10:5002", "bind 127.0.0.1:7000")
        .doesNotContain("node3");

    // As version 0.6.0 wrote it.
    Files.writeString(file(), "    bind 127.0.0.1:7000\n    bind *:5000\n    bind *:5003\n");
    member("remove node3", "", 1, 2);
    assertThat(file()).content().contains("bind *:5000", "bind *:5001", "server node1");

    var mixed = "    bind 127.0.0.1:5000\n    bind *:5003\n";
    Files.writeString(file(), mixed);
    assertThat(member("remove node3", "", 1, 2).err()).contains("listen on different addresses");
    assertThat(file()).hasContent(mixed);
  }

  @Test
  void aWitnessIsNotInTheFile() throws IOException {
    assertThat(member("add node4=192.0.2.4 --witness", "", 1, 2, 3, 4).out())
        .contains("haproxy.cfg for node1, node2, node3.");
  }

  @Test
  void aNewAddressReplacesTheOldOne() throws IOException {
    for (var command : List.of("replace", "set-address")) {
      Files.writeString(file(), "");

      assertThat(member(command + " node3 192.0.2.9", "", 1, 2, 9).out()).contains(RELOAD);
      assertThat(file()).content().contains("node3 192.0.2.9:6432").doesNotContain("192.0.2.3");
    }
  }

  @Test
  void aRemovedMemberLeavesTheFile() throws IOException {
    assertThat(member("remove node3", "", 1, 2).out()).contains("for node1, node2.", RELOAD);
    assertThat(file()).content().contains("node2").doesNotContain("node3");
  }

  @Test
  void aDrainedMemberLeavesMaintenanceModeWithItsRemoval() throws IOException {
    member("remove node3", "", 1, 2);

    assertThat(posted)
        .filteredOn(it -> it.startsWith("/config"))
        .singleElement()
        .asString()
        .contains("\"maintenance\":[\"node2\"]");
  }

  @Test
  void aFileThatWouldLackAMemberIsNotWritten() throws IOException {
    var before = Files.readString(file());

    var result = member("remove node3", NOT_STARTED, 1, 2, 4);

    assertThat(result.status()).isZero();
    assertThat(result.err()).contains("haproxy.cfg is outdated: node4 is unreachable");
    assertThat(result.out()).contains(PRINT, RELOAD);
    assertThat(file()).hasContent(before);
  }

  @Test
  void aDirectoryWithoutAClientFolderGetsNone() throws IOException {
    Files.move(folder.resolve("main/client"), folder.resolve("elsewhere"));

    assertThat(member("add node4=192.0.2.4", "", 1, 2, 3, 4).out()).contains(PRINT, RELOAD);
    assertThat(folder.resolve("main/client")).doesNotExist();
  }

  @Test
  void aComposeProjectReloadsItsOwnHaproxy() throws IOException {
    var reload = "docker compose exec haproxy sh -c 'kill -USR2 1'";
    Files.writeString(folder.resolve("main/compose.yaml"), "");

    assertThat(member("remove node3", "", 1, 2).out())
        .contains("Updated " + file(), reload)
        .doesNotContain("scp");

    Files.move(folder.resolve("main/client"), folder.resolve("elsewhere"));
    assertThat(member("remove node3", "", 1, 2).out())
        .contains("print-config haproxy >haproxy.cfg\n", reload);
  }

  @Test
  void aWrongDirectoryIsLeftAlone() throws IOException {
    init("other");

    assertThat(memberIn("other", "remove node3", "", List.of(1, 2)).err())
        .contains("belongs to cluster other");
    assertThat(folder.resolve("other/client/haproxy.cfg")).content().contains("node3");
    assertThat(memberIn("typo", "remove node3", "", List.of(1, 2)).err())
        .contains("is not a directory; nothing was changed");
  }
}
