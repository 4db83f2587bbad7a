package dev.matriarch.postgres.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FileClassTest {
  /** A name that ends in a slash is a directory's. */
  @ParameterizedTest
  @CsvSource({
    // name, survives a rewind, follows the leader, survives an upgrade
    "base/, false, false, false",
    "pg_xact/, false, false, false",
    "lost+found/, false, false, false",
    "pg_wal, false, false, false",
    "PG_VERSION, false, false, false",
    "backup_label.old, false, false, false",
    "standby.signal, false, false, false",
    "matriarch.generation, false, false, false",
    "pgsql_tmp.postgresql.conf, false, false, false",
    "orioledb_data/, false, true, true",
    "matriarch.promoted, false, true, false",
    "matriarch.restore-limit, true, true, false",
    "postmaster.log, true, true, false",
    "notes.tmp, true, true, true",
    "log/, true, true, false",
    "pg_log/, true, true, false",
    "postgresql.auto.conf.tmp, true, false, false",
    ".s.PGSQL.5432.lock, true, false, false",
    "logs/, true, true, true",
    "conf.d/, true, true, true",
    "pg_certs/, true, true, true",
    "pg_hba.conf, true, true, true",
    "matriarch.crt, true, true, true",
    "backup_script.sh, true, true, true"
  })
  void eachOperationHasItsAnswer(String name, boolean rewind, boolean leader, boolean upgrade) {
    var type = FileClass.of(name.replace("/", ""), name.endsWith("/"));

    assertThat(new boolean[] {type.survivesRewind(), type.followsLeader(), type.survivesUpgrade()})
        .containsExactly(rewind, leader, upgrade);
  }

  @Test
  void theManualListsTheEndingsOfOwnDirectories() throws IOException {
    var listed =
        Files.readString(Path.of("../docs/reference/files-and-logs.md"))
            .replaceFirst("(?s).*whose names end in `(.*?)`\\. .*", "$1")
            .split("`(,| or) `", -1);

    assertThat(listed).containsExactlyElementsOf(FileClass.OWN_ENDINGS);
  }
}
