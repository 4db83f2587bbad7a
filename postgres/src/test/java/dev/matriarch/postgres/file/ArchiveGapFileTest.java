package dev.matriarch.postgres.file;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.status.backup.SegmentRange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ArchiveGapFileTest {
  private static final String FIRST = "000000010000000000000003";
  private static final String LAST = "000000020000000000000007";

  @TempDir private Path control;

  @Test
  void aFilledGapIsForgottenAndTheOthersStay() throws IOException {
    var file = new ArchiveGapFile(control);
    var missing = new SegmentRange(FIRST, LAST);
    file.recordMissing(missing);
    assertThat(file.problem().orElseThrow()).contains("The previous primary fills the gap");
    file.record("archive_command refused " + LAST);
    file.record("could not queue the WAL");
    assertThat(file.gaps()).containsExactly(missing, SegmentRange.of(LAST), SegmentRange.ALL);
    assertThat(file.lacking()).containsExactly(missing);

    file.clearFilled(missing::equals);

    assertThat(file.problem().orElseThrow())
        .contains("refused " + LAST + "; could not queue the WAL. Take a new base backup")
        .doesNotContain(FIRST);
    file.clearFilled(_ -> true);
    assertThat(control).isEmptyDirectory();
  }

  @Test
  void theGapOfAnEarlierReleaseHasNoKnownEnd() throws IOException {
    Files.writeString(
        control.resolve("archive-gap"),
        "the previous primary had not archived %s, and this member had already removed it\n"
            .formatted(FIRST));

    assertThat(new ArchiveGapFile(control).gaps()).containsExactly(SegmentRange.from(FIRST));
    assertThat(new ArchiveGapFile(control).lacking()).isEmpty();
  }
}
