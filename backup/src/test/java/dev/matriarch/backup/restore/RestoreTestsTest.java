package dev.matriarch.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.protocol.explain.Members;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.restore.TestRepetition;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.protocol.status.backup.RestoreTestReport;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The tests of a standby whose stanza does not exist, so that each fails at once. */
@Tag("postgres")
class RestoreTestsTest {
  private static final String RELEASED_RESULT =
      """
      {"number":4,"member":"c","finishedAt":9,"passedAt":9,"error":null}
      """;

  private static final String UNFINISHED =
      """
      {"number":5,"member":"b","at":10,"reason":"its agent was restarted"}
      """;

  @Test
  void theTestOfAnAgentThatDiedIsRepeatedAfterAPause() throws Exception {
    try (var host = new TestHost("b")) {
      var control = host.postgres.resources().guardian().controlDir();
      Files.writeString(control.resolve("restore-test-result"), RELEASED_RESULT);
      var unfinished = Files.writeString(control.resolve("restore-test-unfinished"), UNFINISHED);
      var tests = new RestoreTests(host.postgres);

      tests.look(view(host, "missing", PgState.RUNNING));
      TestHost.eventually("the files are read", () -> report(host).canceled().isPresent());
      assertThat(report(host).current().orElseThrow().passedAt()).isEqualTo(9);

      var calm = view(host, "missing", PgState.RUNNING);
      var pause = TestRepetition.PAUSE;
      assertThat(tests.repeats(calm, Duration.ZERO)).isFalse();
      assertThat(tests.repeats(view(host, "missing", PgState.STOPPED), pause)).isFalse();
      assertThat(tests.repeats(calm, pause)).isFalse();
      assertThat(tests.repeats(calm, pause.plus(pause))).isTrue();

      tests.start(calm);
      TestHost.eventually("the test ends", () -> Files.notExists(unfinished));
      assertThat(report(host).canceled()).isEmpty();
      tests.look(calm);
      assertThat(report(host).current().orElseThrow().error()).isPresent();

      tests.look(view(host, "other", PgState.RUNNING));
      assertThat(report(host).current()).isEmpty();
    }
  }

  private static RestoreTestReport report(TestHost host) {
    return Objects.requireNonNull(host.postgres.resources().restoreTests().get());
  }

  private static NodeView view(TestHost host, String stanza, PgState state) {
    var last = Optional.of(new BackupReport.Backup("1F", "full", 1, 2));
    var repository =
        new BackupReport.Repository(last, Optional.empty(), Optional.empty(), Optional.empty());
    var leader =
        MemberStatus.builder(Members.A)
            .postgres(Optional.of(host.endpoint()))
            .backup(
                Optional.of(
                    new BackupReport(Optional.of(repository), Optional.empty(), Optional.empty())))
            .build();
    var self =
        MemberStatus.builder(Members.B)
            .postgres(Optional.of(host.endpoint()))
            .state(state)
            .replicationState(Optional.of("streaming"))
            .backup(BackupReport.of(Optional.empty(), report(host), Optional.empty()))
            .build();
    var base = Members.healthy().view();
    return new NodeView(
        "test",
        self,
        base.detail(),
        false,
        Duration.ZERO,
        Optional.of(Members.A),
        Optional.empty(),
        new TreeMap<>(Map.of(Members.A, leader, Members.B, self)),
        base.unreachable(),
        base.configured(),
        base.record(),
        Optional.empty(),
        DynamicSettingsReader.read(Map.of("backup", Map.of("stanza", stanza))).settings(),
        Duration.ZERO,
        "",
        base.writePath(),
        base.failovers(),
        Optional.empty());
  }
}
