package dev.matriarch.postgres.conf;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PlainConfTest {

  @Test
  void aStandbyKeepsItsSourceAndTheOperatorsFilesButNothingThatNeedsAnAgent(@TempDir Path data)
      throws IOException {
    Files.writeString(data.resolve("postgresql.conf"), "log_line_prefix = 'Büro'\n", ISO_8859_1);
    var conf = new PgConf(data, PgVersion.parse("postgres (PostgreSQL) 17.2").orElseThrow());
    var source =
        new Conninfo(
                new Endpoint("db1", 5432),
                "copy",
                "db2.7",
                data,
                new TreeMap<>(Map.of("hostaddr", "192.0.2.1")))
            .byService();
    var _ =
        conf.write(
            new TreeMap<>(
                Map.of(
                    "synchronous_standby_names", "ANY 1 (db1, db3)",
                    "synchronized_standby_slots", "db1",
                    "restore_command", "limited",
                    "archive_command", "archive %p")),
            new PgConf.ServerRole.StandbyOf(
                Optional.of(source), Optional.of("db2"), RestoreLimit.NONE));

    var plain = new PlainConf(conf.place(), "db2", Optional.of("fetch %f"));

    assertThat(new String(plain.read(Map.of("data_directory", "/data")), ISO_8859_1))
        .contains(
            "include '%s/postgresql.base.conf'\n".formatted(data),
            "hba_file = '%s/pg_hba.conf'\n".formatted(data),
            "archive_command = 'archive %p'\n",
            "'host=db1 port=5432 user=copy application_name=db2 passfile=",
            "primary_slot_name = 'db2'\n",
            "restore_command = 'fetch %f'\n",
            "synchronous_standby_names = ''\n",
            "data_directory = '/data'\n")
        .doesNotContain(
            "Büro",
            "Do not edit",
            "db3",
            "limited",
            "synchronized_",
            "service=",
            "hostaddr",
            "192.0.2.1");
    assertThat(PlainConf.source(Files.readString(conf.place().main())))
        .contains(new Endpoint("db1", 5432));
  }

  @Test
  void aStandbyLeaderKeepsAllHostsOfItsSourceAndItsNameThere(@TempDir Path data)
      throws IOException {
    var conf = new PgConf(data, PgVersion.parse("postgres (PostgreSQL) 17.2").orElseThrow());
    var hosts = List.of(new Endpoint("s1", 5432), new Endpoint("s2", 5432));
    var source =
        new Conninfo(hosts.getFirst(), "copy", "db1@dr", data, new TreeMap<>())
            .toPrimaryAmong(hosts)
            .byService();
    var _ =
        conf.write(
            new TreeMap<>(),
            new PgConf.ServerRole.StandbyOf(
                Optional.of(source), Optional.of("dr"), RestoreLimit.NONE));

    var plain = new PlainConf(conf.place(), "db1@dr", Optional.empty());

    assertThat(new String(plain.read(Map.of()), ISO_8859_1))
        .contains(" application_name=''db1@dr'' ", "host=''s1,s2''", "primary_slot_name = 'dr'\n")
        .doesNotContain("service=");
    assertThat(PlainConf.connectsAs(Files.readString(conf.place().main()), "db1@dr")).isTrue();

    var _ = conf.redirect("");
    assertThat(PlainConf.connectsAs(Files.readString(conf.place().main()), "db1@dr")).isFalse();
  }
}
