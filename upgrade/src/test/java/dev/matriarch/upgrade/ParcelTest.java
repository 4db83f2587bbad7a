package dev.matriarch.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A standby links its own files, whatever forks and segments the leader has. */
class ParcelTest {
  private static final String SUFFIX = ".20270314T020000.upgrade";
  private static final String OLD = "pg_tblspc/7/PG_15_1/5/";
  private static final String NEW = "pg_tblspc/7/PG_17_2/5/";

  static final ControlData STOPPED =
      new ControlData(
          "1",
          ControlData.State.SHUT_DOWN,
          new Position(1, Lsn.ZERO),
          Lsn.ZERO,
          Optional.empty(),
          true,
          true,
          "replica",
          1 << 24,
          new TreeMap<>());

  @TempDir Path folder;
  private UpgradeDirectories standby;

  @BeforeEach
  void theLeaderHasConverted() throws IOException {
    var leader = member("leader", "100", "100_vm", "200", "200_init");
    var snapshot = new Snapshot(leader);
    try (var index = snapshot.index()) {
      index.put(OLD + "100", "");
      index.put(OLD + "200", "");
    }
    snapshot.create(STOPPED);
    leader.linkTablespaces(leader.createDirectory(leader.next()));
    var converted = Files.createDirectories(leader.next().resolve(NEW));
    Files.createLink(converted.resolve("101"), snapshot.path().resolve(OLD + "100"));
    Files.createLink(converted.resolve("101_vm"), snapshot.path().resolve(OLD + "100_vm"));
    Files.createLink(converted.resolve("201"), snapshot.path().resolve(OLD + "200"));
    Files.writeString(converted.resolve("201_init"), "new");
    Files.createFile(
        Files.createDirectories(leader.next().resolve("pg_replslot/reader")).resolve("state"));
    snapshot.deleteFromTablespaces(17);
    new Parcel(leader).pack(snapshot);
    standby = member("standby", "100", "100.1", "100_fsm", "200_init");
    Files.copy(new Parcel(leader).path(), new Parcel(standby).path());
  }

  private UpgradeDirectories member(String name, String... files) throws IOException {
    var data = folder.resolve(name + "/data");
    Files.createDirectories(data.resolve("pg_wal"));
    Files.writeString(data.resolve("PG_VERSION"), "15\n");
    Files.createSymbolicLink(
        Files.createDirectory(data.resolve("pg_tblspc")).resolve("7"),
        Files.createDirectory(data.resolveSibling("space")));
    for (var file : files) {
      Files.writeString(Files.createDirectories(data.resolve(OLD)).resolve(file), name);
    }
    var directories = new UpgradeDirectories(data, SUFFIX);
    directories.createDirectory(directories.work());
    return directories;
  }

  @Test
  void theStandbyGetsTheCatalogAndKeepsItsTables() throws IOException {
    new Parcel(standby).unpack();

    var converted = standby.next().resolve(NEW);
    assertThat(converted.toRealPath()).startsWith(folder.resolve("standby/space" + SUFFIX));
    assertThat(UpgradeDirectories.list(converted))
        .map(it -> it.getFileName().toString())
        .containsExactly("101", "101.1", "101_fsm", "201_init");
    assertThat(Files.isSameFile(converted.resolve("101.1"), standby.data().resolve(OLD + "100.1")))
        .isTrue();
    assertThat(converted.resolve("201_init")).hasContent("new");
  }

  @Test
  void aMissingTableIsRefused() throws IOException {
    Files.delete(standby.data().resolve(OLD + "100"));

    assertThatThrownBy(new Parcel(standby)::unpack).hasMessageContaining("is missing");
  }

  @Test
  void anIncompleteParcelIsRefused() throws IOException {
    var parcel = new Parcel(standby);
    Files.write(parcel.path(), new byte[0]);

    assertThatThrownBy(parcel::unpack).hasMessageContaining("incomplete");
  }

  @Test
  void theStandbyGetsNoReplicationSlots() throws IOException {
    new Parcel(standby).unpack();

    assertThat(standby.next().resolve("pg_replslot")).isEmptyDirectory();
  }
}
