package dev.matriarch.multijvm.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LeftoversTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "data/pgsql_tmp.postgresql.conf",
        "data/backup_manifest.tmp",
        "data/backup_label",
        "pgsql_tmp.pgpass",
        "data.20260101T120000.replaced",
        "state/secret-7d0a5f0e-0b7c-4a51-9a57-3c1b1f0a2f6e",
        "state/voter.json.tmp",
        "state/pgsql_tmp.pg_service.conf",
        "state/control/pgsql_tmp.rebuild",
        "state/control/rebuild",
        "state/control/unarchived-wal",
        "data.unarchived-wal.7000000000000000000-0"
      })
  void unfinishedFilesAreLeftovers(String path) {
    assertThat(Leftovers.isLeft(path)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "data",
        "data/postgresql.conf",
        "data/standby.signal",
        "data/backup_label.old",
        "pgpass",
        ".s.PGSQL.5432.lock",
        "state/voter.json",
        "state/pg_service.conf",
        "state/control/guardian.fifo",
        "state/control/archived-wal",
        "state/control/member-slots"
      })
  void permanentFilesAreNotLeftovers(String path) {
    assertThat(Leftovers.isLeft(path)).isFalse();
  }
}
