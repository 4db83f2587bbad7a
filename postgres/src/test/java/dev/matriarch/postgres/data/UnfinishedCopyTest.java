package dev.matriarch.postgres.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.file.RebuildMark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The files are written now, and the interrupted attempt began some hours from now. */
class UnfinishedCopyTest {
  @TempDir private Path root = Path.of("");

  @ParameterizedTest
  @CsvSource({"0, true", "-1, false", "1, false"})
  void aRestoreDiscardsOnlyWhatItHasWritten(int hours, boolean isOwn) throws IOException {
    FillPeriod.ofRestore(root).begin(in(hours));
    var segment = fill("wal/000000010000000000000007");
    var table = fill("space/PG_17_202406281/5/16385");
    link("pg_wal", "wal");
    link("pg_tblspc/16384", "space");

    unlinkForeign(RebuildMark.Work.DELTA_FROM_EMPTY);
    ReplicaDirectories.existing(data()).clear(17);

    assertThat(Files.exists(segment)).isNotEqualTo(isOwn);
    assertThat(Files.exists(table)).isNotEqualTo(isOwn);
    assertThat(data()).isEmptyDirectory();
  }

  @Test
  void aLongRestoreKeepsItsLinks() throws IOException {
    FillPeriod.ofRestore(root).begin(in(-5));
    FillPeriod.ofRestore(root).extend();
    fill("wal/000000010000000000000007");
    link("pg_wal", "wal");

    unlinkForeign(RebuildMark.Work.DELTA_FROM_EMPTY);

    assertThat(data().resolve("pg_wal")).isSymbolicLink();
  }

  @Test
  void aCloneThatEndedBeforeItsFirstFileDoesNotClaimTheWalOfAnotherServer() throws IOException {
    link("pg_wal", "wal");
    fill("wal/000000010000000000000007");

    unlinkForeign(RebuildMark.Work.CLONE);

    assertThat(location("data").obstacle().orElseThrow()).contains("is not empty");
  }

  @ParameterizedTest
  @CsvSource({"CLONE", "DELTA", "REWIND", "DISOWNED"})
  void otherDataKeepsItsLinks(RebuildMark.Work work) throws IOException {
    link("pg_wal", "wal");
    fill("wal/000000010000000000000007");
    fill("data/PG_VERSION");

    unlinkForeign(work);

    assertThat(data().resolve("pg_wal")).isSymbolicLink();
  }

  @ParameterizedTest
  @CsvSource({"0, true", "-1, false", "1, false"})
  void aCloneEmptiesOnlyATablespaceThatItHasFilled(int hours, boolean isOwn) throws IOException {
    FillPeriod.ofClone(root).begin(in(hours));
    var table = fill("space/PG_17_202406281/5/16385");

    assertThat(clearTablespace().isPresent()).isEqualTo(isOwn);
    assertThat(Files.exists(table)).isNotEqualTo(isOwn);
  }

  @Test
  void aCloneClaimsATablespaceOnlyOnceItHasFoundAllDirectoriesEmpty() throws IOException {
    var output = new PartialTablespaces(root).noting(_ -> false);
    var table = fill("space/PG_17_202406281/5/16385");

    var _ = output.consumeProgress("pg_basebackup: checkpoint completed");
    assertThat(clearTablespace()).isEmpty();

    var _ = output.consumeProgress("pg_basebackup: starting background WAL receiver");
    assertThat(clearTablespace()).isPresent();
    assertThat(table).doesNotExist();
  }

  @Test
  void theEmptyMarkerOfAnEarlierReleaseProvesNothing() throws IOException {
    fill("half-copy");
    var table = fill("space/PG_17_202406281/5/16385");

    assertThat(clearTablespace()).isEmpty();
    assertThat(table).exists();
  }

  @Test
  void oneMemberAtATimeFillsAWalDirectory() {
    var second = location("second");

    var meanwhile =
        location("first").exclusively(() -> second.exclusively(() -> "ran", it -> it), it -> "");

    assertThat(meanwhile).contains("another agent is filling the WAL directory");
    assertThat(second.exclusively(() -> "ran", it -> it)).isEqualTo("ran");
    assertThat(root).isEmptyDirectory();
  }

  private Optional<Path> clearTablespace() throws IOException {
    return new PartialTablespaces(root)
        .clear("directory \"%s/space\" exists but is not empty".formatted(root));
  }

  private void unlinkForeign(RebuildMark.Work work) throws IOException {
    var mark = new RebuildMark(root);
    mark.set(work, data());
    new UnfinishedCopy(data(), root, mark).unlinkForeign();
  }

  private WalLocation location(String data) {
    return new WalLocation(root.resolve(data), Optional.of(root.resolve("wal")), root);
  }

  private Path data() {
    return root.resolve("data");
  }

  private void link(String name, String target) throws IOException {
    Files.createDirectories(data().resolve(name).resolveSibling(""));
    Files.createSymbolicLink(data().resolve(name), Files.createDirectories(root.resolve(target)));
  }

  private Path fill(String name) throws IOException {
    Files.createDirectories(root.resolve(name).resolveSibling(""));
    return Files.createFile(root.resolve(name));
  }

  private static Instant in(int hours) {
    return Instant.now().plus(Duration.ofHours(hours));
  }
}
