package dev.matriarch.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PublicReasonTest {
  @Test
  void aFileIsNamedWithTheCauseOfItsFailure() {
    var denied = "unable to open file '/repo/backup.info' for read: [13] Permission denied";

    assertThat(
            PublicReason.of(
                """
                [FileOpenError] unable to load info file '/repo/backup.info' or '/repo/backup.info.copy':
                FileOpenError: %s
                HINT: backup.info cannot be opened and is required to perform a backup.\
                """
                    .formatted(denied)))
        .contains(denied);
  }

  @Test
  void theFirstLineOfAnErrorThatQuotesNoOptionIsPublic() {
    var link = "link 'pg_tblspc/24582' destination '/data/ts' is in PGDATA";

    assertThat(PublicReason.of("ERROR: [070]: " + link + "\nsesame")).contains(link);
  }

  @Test
  void aLineOfTheConfigurationAndTheValueOfAnOptionAreNot() {
    assertThat(PublicReason.of("ERROR: [029]: missing '=' in key/value at line 2: key: sesame"))
        .isEmpty();
    assertThat(PublicReason.of("ERROR: [068]: archive_command 'KEY=sesame x' must contain y"))
        .isEmpty();
  }
}
