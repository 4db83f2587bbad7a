package dev.matriarch.protocol.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ArchivedCommitsRulesTest {
  private static final Position ARCHIVE = new Position(4, Lsn.parse("0/F000000"));

  @Test
  void aMemberBehindTheArchiveOrOnAnEarlierTimelineIsWarnedOf() {
    assertThat(warning(4, "0/E000100").orElseThrow()).contains("0/F000000", "0/E000100");
    assertThat(warning(3, "0/F000100").orElseThrow()).contains("timeline 4", "timeline 3");
  }

  @Test
  void aMemberThatHasTheArchivedWalOrHasLeftItsTimelineIsNot() {
    assertThat(warning(4, "0/F000000")).isEmpty();
    assertThat(warning(25, "0/B000100")).isEmpty();
  }

  @Test
  void anUnknownPositionLeavesADoubt() {
    assertThat(ArchivedCommits.warning("a", Optional.empty(), ARCHIVE).orElseThrow())
        .contains("could not compare a");
  }

  private static Optional<String> warning(int timeline, String lsn) {
    return ArchivedCommits.warning(
        "a", Optional.of(new Position(timeline, Lsn.parse(lsn))), ARCHIVE);
  }
}
