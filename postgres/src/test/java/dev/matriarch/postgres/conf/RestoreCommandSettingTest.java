package dev.matriarch.postgres.conf;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestInstance;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Timeline 10 may be restored up to 2/A5000010, and timeline 12 up to 3/0. */
@Tag("postgres")
class RestoreCommandSettingTest {
  private static final int SEGMENT_BYTES = 16 << 20;
  private static final int DONE = 7;
  private static final String COMMAND =
      RestoreCommandSetting.limited(
          "exit " + DONE,
          new TreeMap<>(Map.of(10, Lsn.parse("2/A5000010"), 12, Lsn.parse("3/0"))),
          SEGMENT_BYTES);

  @ParameterizedTest
  @CsvSource({
    "0000000A0000000200000001, true",
    "0000000A00000002000000A4, true",
    "0000000A00000002000000A5, false",
    "0000000A00000002000000A6, false",
    "0000000A0000000300000000, false",
    "0000000C00000002000000FF, true",
    "0000000C0000000300000000, false",
    "0000000B0000000300000000, true",
    "0000000D0000000300000000, true",
    "0000000A.history, true",
    "0000000C.history, true"
  })
  void onlyFilesThatEndBeforeItComeFromTheArchive(String file, boolean comes) throws Exception {
    var shell = new ProcessBuilder("/bin/sh", "-c", COMMAND.replace("%f", file)).start();
    assertThat(shell.waitFor()).isEqualTo(comes ? DONE : 1);
  }

  /** The standby is on timeline 9, and the leader on 12. */
  @ParameterizedTest
  @CsvSource({
    "9, false, true",
    "10, false, false",
    "11, false, false",
    "10, true, true",
    "12, true, true",
    "13, true, false"
  })
  void theSearchForTheLatestTimelineEndsOnlyInTheLeadersHistory(
      int timeline, boolean hasLeaders, boolean comes, @TempDir Path archive) throws Exception {
    Files.writeString(archive.resolve(WalName.history(timeline)), "");
    if (hasLeaders) {
      Files.writeString(archive.resolve(WalName.history(12)), "");
    }
    var command =
        RestoreCommandSetting.within(
            "ln '%f' \"%p\" # 100%%",
            new RestoreLimit(12, List.of(), false), 9, SEGMENT_BYTES, archive);
    var script =
        RestoreCommandSetting.forFile(
            command, "%08X.history".formatted(timeline), Path.of("restored"));

    var shell = new ProcessBuilder("/bin/sh", "-c", script).directory(archive.toFile()).start();

    assertThat(shell.waitFor()).isEqualTo(comes ? 0 : 1);
  }

  /** Timeline n ends in segment n + 1. */
  @ParameterizedTest
  @CsvSource({
    "12, 1, 1, true",
    "12, 11, 12, false",
    "500, 1, 2, false",
    "500, 499, 499, true",
    "500, 499, 500, false",
    "500, 500, 900, true"
  })
  void aStandbyManyTimelinesBehindGetsACommandThatIsNotTruncated(
      int newest, int timeline, int segment, boolean comes, @TempDir Path data) throws Exception {
    var history =
        IntStream.rangeClosed(1, newest)
            .mapToObj(it ->
                new HistoryEntry(
                    it,
                    it,
                    new Lsn((long) it * SEGMENT_BYTES + 40),
                    new NodeId("a"),
                    Optional.empty(),
                    ""))
            .toList();
    var command =
        RestoreCommandSetting.within(
                "exit " + DONE, new RestoreLimit(newest, history, true), 1, SEGMENT_BYTES, data)
            .replace("%f", "%08X%08X%08X".formatted(timeline, segment / 256, segment % 256));

    assertThat(command).hasSizeLessThan(970);
    var shell = new ProcessBuilder("/bin/sh", "-c", command).directory(data.toFile()).start();
    assertThat(shell.waitFor()).isEqualTo(comes ? DONE : 1);
  }

  /** A value that the agent wrote for a fence or for an earlier leader is ignored. */
  @Test
  void theOperatorsOwnCommandIsFoundBehindWhatIsManaged() throws IOException {
    try (var instance = TestInstance.create()) {
      var asked =
          new SettingLookup(
              TestInstance.BINARIES, instance.user, instance.conf(), PgConf.RESTORE_COMMAND);
      assertThat(asked.mayBeOperators()).isFalse();
      assertThat(asked.operators()).isEmpty();
      Files.writeString(instance.dataDir.resolve("postgresql.base.conf"), "include 'own.conf'");
      Files.writeString(instance.dataDir.resolve("own.conf"), "restore_command = 'cp /x/%f %p'\n");
      instance.configure(new PgConf.ServerRole.Fenced());
      assertThat(asked.inForce()).isEmpty();
      assertThat(asked.mayBeOperators()).isTrue();
      assertThat(asked.operators()).isEqualTo("cp /x/%f %p");
    }
  }
}
