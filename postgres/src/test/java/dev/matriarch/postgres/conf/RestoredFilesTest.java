package dev.matriarch.postgres.conf;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RestoredFilesTest {
  @Test
  void aBackupOfDebiansLayoutNeedsNothingFromEtc(@TempDir Path folder) throws IOException {
    var data = Files.createDirectory(folder.resolve("data"));
    var etc = Files.createDirectory(folder.resolve("etc"));
    Files.writeString(etc.resolve("pg_ident.conf"), "admins root postgres\n");
    Files.writeString(
        etc.resolve("postgresql.base.conf"),
        """
        data_directory = '/var/lib/postgresql/15/main'  # use data in another directory
        hba_file = '/etc/postgresql/15/main/pg_hba.conf'
        external_pid_file = '/var/run/postgresql/15-main.pid'
        ssl = on
        ssl_cert_file = '/etc/ssl/certs/ssl-cert-snakeoil.pem'
        timezone = 'Europe/Berlin'
        include_dir = 'conf.d'
        """);
    var location = new ConfLocation(data, etc, Optional.empty());
    location.settle();
    location.keepCopies();
    var altered =
        Files.writeString(
            data.resolve("postgresql.auto.conf"), "Archive_Command='push %p'\r\nwork_mem = '9MB'");

    new RestoredFiles(data, false).detach();

    assertThat(data.resolve("postgresql.conf")).doesNotExist();
    assertThat(data.resolve("pg_ident.conf")).hasContent("admins root postgres");
    assertThat(Files.readAllLines(data.resolve("postgresql.base.conf")))
        .filteredOn(it -> !it.startsWith("#"))
        .containsExactly("timezone = 'Europe/Berlin'");
    assertThat(RestoredFiles.parameters(Files.readString(altered)))
        .isEqualTo(Map.of("work_mem", "9MB"));
  }
}
