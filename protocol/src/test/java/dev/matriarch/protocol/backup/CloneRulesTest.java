package dev.matriarch.protocol.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.backup.CloneRules.Method;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.backup.BackupReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CloneRulesTest {
  private static final long GB = 1L << 30;

  @ParameterizedTest
  @CsvSource({
    "CONFIGURED, UNKNOWN, '', clone",
    "CONFIGURED, UNKNOWN, key, restore",
    "CONFIGURED, OUTDATED, key, restore",
    "CONFIGURED, OTHER, key delta_reinit, restore",
    "CONFIGURED, OUTDATED, key delta_reinit, overwrite",
    "DELTA, OUTDATED, key scripts, overwrite",
    "DELTA, PARTIAL, key, restore",
    "CONFIGURED, PARTIAL, delta_reinit, clone",
    "FROM_LEADER, OUTDATED, key delta_reinit, clone: a copy of the leader was requested",
    "CONFIGURED, UNKNOWN, key scripts, clone: create_replica_methods takes precedence",
    "CONFIGURED, UNKNOWN, key awaited, 'clone: commits wait for this member, and the repository may"
        + " be slower'",
    "CONFIGURED, UNKNOWN, key error, clone: the leader cannot use the repository: it is full",
    "CONFIGURED, PARTIAL, key tried, clone: the repository is not used again until the member has"
        + " streamed"
  })
  void theRepositoryIsTriedOnceAndOnlyWithTheSetting(
      Decision.Clone.Method asked, DeltaRules.Data data, String facts, String expected) {
    var clone =
        new Decision.Clone(
            new NodeId("a"), asked != Decision.Clone.Method.CONFIGURED, asked, "test");
    var settings =
        new BackupSettings(
            "main",
            Duration.ofDays(1),
            Optional.empty(),
            facts.contains("delta_reinit"),
            facts.contains("key"));
    var error = facts.contains("error") ? Optional.of("it is full") : Optional.<String>empty();
    var view =
        new CloneRules.View(
            data,
            facts.contains("tried"),
            facts.contains("scripts"),
            error,
            facts.contains("awaited"));

    var method =
        switch (CloneRules.method(clone, settings, view)) {
          case Method.Overwrite() -> "overwrite";
          case Method.Restore() -> "restore";
          case Method.Copy(var because) -> "clone" + because.map(": "::concat).orElse("");
        };

    assertThat(method).isEqualTo(expected);
  }

  @Test
  void strictCommitsWaitForAMemberUnlessAnotherStandbyCanConfirmThem() {
    var noSync = Tags.NONE.with("nosync", true);

    assertThat(isAwaited(true, Tags.NONE, standby("b", Tags.NONE))).as("its own status").isTrue();
    assertThat(isAwaited(true, Tags.NONE, standby("c", noSync))).isTrue();
    assertThat(isAwaited(true, Tags.NONE, standby("c", Tags.NONE))).isFalse();
    assertThat(isAwaited(true, noSync, standby("c", noSync))).isFalse();
    assertThat(isAwaited(false, Tags.NONE, standby("c", noSync))).isFalse();
  }

  private static boolean isAwaited(boolean strict, Tags tags, MemberStatus standby) {
    var leader = MemberStatus.builder(new NodeId("a")).build();
    return CloneRules.isAwaited(new NodeId("b"), tags, strict, List.of(leader, standby));
  }

  private static MemberStatus standby(String name, Tags tags) {
    return MemberStatus.builder(new NodeId(name))
        .tags(tags)
        .replicationState(Optional.of("streaming"))
        .build();
  }

  @Test
  void aBackupWithMuchWalBehindItIsNotRestored() {
    assertThat(CloneRules.drawback(backup(100 * GB), 25 * GB, Optional.empty())).isEmpty();
    assertThat(CloneRules.drawback(backup(100 * GB), 26 * GB, Optional.empty()).orElseThrow())
        .startsWith("backup F (100.0 GB) has 26.0 GB of WAL behind it");
    assertThat(CloneRules.drawback(backup(GB / 32), GB / 4, Optional.empty())).isEmpty();
  }

  @Test
  void aDatabaseThatHasShrunkMayFitWhereItsBackupDoesNot() {
    assertThat(CloneRules.drawback(backup(2 * GB), 0, Optional.of(2 * GB))).isEmpty();
    assertThat(CloneRules.drawback(backup(2 * GB), 0, Optional.of(GB)))
        .contains("backup F (2.0 GB) does not fit into the 1.0 GB that are free");
  }

  @Test
  void aBackupOfReplacedDataIsNotRestored() {
    assertThat(CloneRules.superseded(backup(GB), Optional.empty())).isEmpty();
    assertThat(CloneRules.superseded(backup(GB), generationAfter(2))).isEmpty();
    assertThat(CloneRules.superseded(backup(GB), generationAfter(3))).isPresent();
  }

  private static Optional<Generation> generationAfter(int timeline) {
    return Optional.of(new Generation(1, 17, List.of(), timeline, List.of(), List.of()));
  }

  private static Stanza.Backup backup(long bytes) {
    var segment = "000000030000000000000005";
    return new Stanza.Backup(
        new BackupReport.Backup("F", "full", 0, 0),
        new Stanza.Database(1, "17-1", "1", "17"),
        segment,
        segment,
        false,
        bytes);
  }
}
