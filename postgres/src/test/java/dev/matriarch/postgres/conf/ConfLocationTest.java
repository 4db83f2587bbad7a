package dev.matriarch.postgres.conf;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.conf.PgConf.ServerRole;
import dev.matriarch.postgres.file.GenerationFile;
import dev.matriarch.postgres.process.PgVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfLocationTest {
  private static final PgVersion VERSION = new PgVersion(15, 18);

  @TempDir private Path folder = Path.of("");
  private Path data = Path.of("");
  private Path etc = Path.of("");

  @BeforeEach
  void initdb() throws IOException {
    data = Files.createDirectory(folder.resolve("data"));
    etc = folder.resolve("etc/15/main");
    Files.writeString(data.resolve("postgresql.conf"), "work_mem = 5MB\n");
    Files.writeString(data.resolve("pg_hba.conf"), "local all all peer\n");
    Files.writeString(data.resolve("pg_ident.conf"), "# none\n");
  }

  private PgConf outside(Path dataDir, Path directory) {
    return new PgConf(new ConfLocation(dataDir, directory, Optional.empty()), VERSION);
  }

  private static void write(PgConf conf) {
    assertThat(conf.write(new TreeMap<>(Map.of("port", "5432")), new ServerRole.Primary()))
        .isInstanceOf(PgConf.Result.Written.class);
    assertThat(conf.keepCopies()).isInstanceOf(PgConf.Result.Written.class);
  }

  @Test
  void theFilesOfInitdbMoveToTheConfigurationDirectoryAndAreIncludedFromTheData()
      throws IOException {
    write(outside(data, etc));

    assertThat(etc.resolve("postgresql.base.conf")).hasContent("work_mem = 5MB");
    assertThat(etc.resolve("pg_hba.conf")).hasContent("local all all peer");
    assertThat(etc.resolve("postgresql.conf"))
        .content()
        .contains(
            "include 'postgresql.base.conf'",
            "data_directory = '%s'".formatted(data),
            "hba_file = '%s/pg_hba.conf'".formatted(etc));
    assertThat(data.resolve("postgresql.conf"))
        .content()
        .endsWith("include '%s/postgresql.conf'\n".formatted(etc));
    assertThat(data.resolve("pg_hba.conf")).doesNotExist();
    assertThat(data.resolve("pg_hba.conf.replaced")).doesNotExist();
  }

  @Test
  void debiansDirectoryFollowsTheVersionOfAcceptedData() throws IOException {
    var old = folder.resolve("etc/postgresql/15/main");
    var configured = new ConfLocation(data, old, Optional.empty());
    write(new PgConf(configured, VERSION));
    Files.writeString(data.resolve("PG_VERSION"), "17\n");
    assertThat(configured.forVersionOfData()).isEqualTo(configured);

    new GenerationFile(data).write(7);
    write(new PgConf(configured.forVersionOfData(), VERSION));

    var next = folder.resolve("etc/postgresql/17/main");
    assertThat(next.resolve("postgresql.base.conf")).hasContent("work_mem = 5MB");
    assertThat(data.resolve("postgresql.conf")).content().contains(next.toString());
    assertThat(old.resolve("postgresql.conf")).doesNotExist();

    Files.writeString(data.resolve("PG_VERSION"), "15\n");
    write(new PgConf(configured.forVersionOfData(), VERSION));

    assertThat(old.resolve("postgresql.conf")).exists();
    assertThat(next.resolve("postgresql.conf")).doesNotExist();
  }

  @Test
  void everyUserCanReadTheSettingsOutsideOfTheDataAndAChosenModeIsKept() throws IOException {
    var conf = outside(data, etc);
    write(conf);
    assertThat(mode(etc.resolve("postgresql.conf"))).isEqualTo("rw-r--r--");
    assertThat(mode(etc.resolve("postgresql.base.conf"))).isEqualTo("rw-r--r--");
    assertThat(mode(etc.resolve("pg_hba.conf"))).endsWith("---");
    assertThat(mode(data.resolve("postgresql.conf"))).endsWith("---");

    var main = etc.resolve("postgresql.conf");
    Files.setPosixFilePermissions(main, PosixFilePermissions.fromString("rw-rw----"));
    assertThat(conf.set("work_mem", "7MB")).isEqualTo(new PgConf.Result.Written(true));
    assertThat(mode(main)).isEqualTo("rw-rw----");
  }

  private static String mode(Path file) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
  }

  @Test
  void aCopyOfTheDataBringsTheConfigurationToTheNextHost() throws IOException {
    write(outside(data, etc));
    var copy = Files.createDirectory(folder.resolve("copy"));
    for (var name :
        List.of("postgresql.conf", "postgresql.base.conf.backup", "pg_hba.conf.backup")) {
      Files.copy(data.resolve(name), copy.resolve(name));
    }

    write(outside(copy, folder.resolve("other")));
    assertThat(folder.resolve("other/postgresql.base.conf")).hasContent("work_mem = 5MB");
    assertThat(folder.resolve("other/pg_hba.conf")).hasContent("local all all peer");

    write(outside(copy, copy));
    assertThat(copy.resolve("postgresql.base.conf")).hasContent("work_mem = 5MB");
    assertThat(copy.resolve("pg_hba.conf")).hasContent("local all all peer");
    assertThat(copy.resolve("postgresql.conf")).content().contains("port").doesNotContain("etc");
  }

  @Test
  void theOperatorsFilesThereAreLeftAndThoseOfTheDataPutAside() throws IOException {
    Files.createDirectories(etc);
    Files.writeString(etc.resolve("postgresql.conf"), "work_mem = 9MB\n");
    Files.writeString(etc.resolve("pg_hba.conf"), "local all all trust\n");

    write(outside(data, etc));
    write(outside(data, etc));

    assertThat(etc.resolve("postgresql.base.conf")).hasContent("work_mem = 9MB");
    assertThat(etc.resolve("pg_hba.conf")).hasContent("local all all trust");
    assertThat(data.resolve("postgresql.conf.replaced")).hasContent("work_mem = 5MB");
  }

  @Test
  void dataThatMayBeOfAnotherClusterAreLeftAsTheyAre() throws IOException {
    Files.createDirectories(etc);
    Files.writeString(etc.resolve("postgresql.conf"), "work_mem = 9MB\n");
    var place = new ConfLocation(data, etc, Optional.empty());
    place.find();
    assertThat(data.resolve("postgresql.conf")).hasContent("work_mem = 5MB");

    Files.delete(data.resolve("postgresql.conf"));
    place.find();
    assertThat(data.resolve("postgresql.conf"))
        .content()
        .endsWith("include '%s/postgresql.conf'\n".formatted(etc));
  }

  @Test
  void aFileOfOnesOwnIsIncludedInPlaceOfTheFirstOne() throws IOException {
    var own = Optional.of(folder.resolve("it's mine.conf"));
    write(new PgConf(new ConfLocation(data, data, own), VERSION));

    assertThat(data.resolve("postgresql.conf"))
        .content()
        .contains("include '%s/it''s mine.conf'".formatted(folder))
        .doesNotContain("include 'postgresql.base.conf'");
  }
}
