package dev.matriarch.postgres.conf;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.file.SyncSettingFile;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.protocol.slot.AwaitedSlots;
import dev.matriarch.protocol.sync.StandbyNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SynchronizedSlotsTest {
  private static final Map<String, String> MANAGED =
      Map.of(SynchronizedSlots.PARAMETER, SynchronizedSlots.DERIVED);

  @Test
  void theSlotsFollowTheStandbyNamesWhicheverIsWrittenLast(@TempDir Path dataDir)
      throws IOException {
    var conf = new PgConf(dataDir, new PgVersion(18, 3));
    conf.write(new TreeMap<>(MANAGED), new PgConf.ServerRole.Primary());
    assertThat(slots(dataDir)).isEmpty();

    conf.set(
        SyncSettingFile.PARAMETER,
        new StandbyNames(false, 1, List.of("db-2_00000000000000ff", "o'\\")).format());
    assertThat(slots(dataDir)).isEqualTo("db_2,ou0039u0092");
    assertThat(conf.configure(new TreeMap<>(MANAGED))).isEqualTo(new PgConf.Result.Written(false));

    conf.set(SyncSettingFile.PARAMETER, StandbyNames.HOLD.format());
    assertThat(slots(dataDir)).isEqualTo(AwaitedSlots.PLACEHOLDER);
  }

  @Test
  void anOperatorsValueStays(@TempDir Path dataDir) throws IOException {
    var conf = new PgConf(dataDir, new PgVersion(18, 3));
    conf.write(new TreeMap<>(MANAGED), new PgConf.ServerRole.Primary());
    conf.configure(new TreeMap<>(Map.of(SynchronizedSlots.PARAMETER, "mine")));
    conf.set(SyncSettingFile.PARAMETER, StandbyNames.HOLD.format());
    assertThat(slots(dataDir)).isEqualTo("mine");
  }

  private static String slots(Path dataDir) throws IOException {
    var lines = Files.readAllLines(dataDir.resolve("postgresql.conf"));
    lines.removeIf(it -> !it.startsWith(SynchronizedSlots.PARAMETER));
    assertThat(lines).hasSize(1);
    return lines.getFirst().split("'", -1)[1];
  }
}
