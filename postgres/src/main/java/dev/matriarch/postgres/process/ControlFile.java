package dev.matriarch.postgres.process;

import dev.matriarch.postgres.process.ControlData.State;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * Parses {@code global/pg_control} as PostgreSQL 13 to 19 write it on a 64-bit machine ({@code
 * src/include/catalog/pg_control.h}). Running pg_controldata would add 20 ms on a busy host,
 * several times in each failover.
 *
 * <p>The checksum follows the last field, so a valid checksum also confirms the layout.
 */
public final class ControlFile {
  /**
   * The byte offsets that differ between versions.
   *
   * @param shift added to the version 13 offsets of the fields after the checkpoint copy
   * @param walSegmentAt the WAL segment size
   * @param dataChecksumsAt the data page checksum version
   * @param checksumAt the CRC of the file itself
   */
  private record Layout(int shift, int walSegmentAt, int dataChecksumsAt, int checksumAt) {}

  /** By {@code pg_control_version}. */
  private static final Map<Integer, Layout> LAYOUTS =
      Map.of(
          1300, new Layout(0, 228, 252, 288), // 13 to 16
          1700, new Layout(0, 228, 252, 288),
          1800, new Layout(0, 228, 252, 292),
          1905, new Layout(8, 240, 268, 308));

  private static final int VERSION_AT = 8;
  private static final int BACKUP_START_AT = 152;

  /** PostgreSQL guarantees that the content fits into one sector. */
  private static final int SIZE_MAX = 512;

  private static final List<State> STATES = List.of(State.values());

  /** As WalLevel numbers them (xlog.h). */
  private static final List<String> WAL_LEVELS = List.of("minimal", "replica", "logical");

  private final ByteBuffer bytes;
  private final Layout layout;

  private ControlFile(ByteBuffer bytes, Layout layout) {
    this.bytes = bytes;
    this.layout = layout;
  }

  /** Empty if the file is missing, is being written, or has an unknown layout. */
  public static Optional<ControlData> read(Path dataDir) {
    return open(dataDir).flatMap(ControlFile::data);
  }

  /** Whether the data is a base backup, or was rewound, and has not become consistent since. */
  public static boolean awaitsBackupEnd(Path dataDir) {
    return Files.exists(dataDir.resolve("backup_label"))
        || open(dataDir)
            .filter(it -> it.lsn(BACKUP_START_AT + it.layout.shift).bytes() != 0)
            .isPresent();
  }

  /** Where the replay of a base backup begins; empty once it has begun. */
  public static Optional<Lsn> backupStart(Path dataDir) {
    try (var lines = Files.lines(dataDir.resolve("backup_label"), StandardCharsets.ISO_8859_1)) {
      return lines
          .filter(it -> it.startsWith("START WAL LOCATION: "))
          .findFirst()
          .map(it -> Lsn.parse(it.split(" ", -1)[3]));
    } catch (IOException | IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  /** Whether a standby has replayed its base backup, even if it accepts no connections yet. */
  public static boolean hasPassedBackupEnd(Path dataDir) {
    return read(dataDir).filter(it -> it.state() == State.IN_ARCHIVE_RECOVERY).isPresent()
        && !awaitsBackupEnd(dataDir);
  }

  private static Optional<ControlFile> open(Path dataDir) {
    byte[] content;
    try (var file = Files.newInputStream(dataDir.resolve("global/pg_control"))) {
      content = file.readNBytes(SIZE_MAX);
    } catch (IOException e) {
      return Optional.empty();
    }
    if (content.length < SIZE_MAX) {
      return Optional.empty();
    }
    var bytes = ByteBuffer.wrap(content).order(ByteOrder.nativeOrder());
    return Optional.ofNullable(LAYOUTS.get(bytes.getInt(VERSION_AT)))
        .filter(layout -> {
          var checksum = new CRC32C();
          checksum.update(content, 0, layout.checksumAt);
          return bytes.getInt(layout.checksumAt) == (int) checksum.getValue();
        })
        .map(layout -> new ControlFile(bytes, layout));
  }

  private Optional<ControlData> data() {
    var state = number(16);
    var walLevel = moved(172);
    if (state < 0 || state >= STATES.size() || walLevel < 0 || walLevel >= WAL_LEVELS.size()) {
      return Optional.empty();
    }
    var recoveryEnd = new Position(moved(144), lsn(136 + layout.shift));
    return Optional.of(
        new ControlData(
            Long.toUnsignedString(bytes.getLong(0)),
            STATES.get(state),
            new Position(number(48), lsn(32)),
            lsn(40),
            Optional.of(recoveryEnd).filter(it -> !it.lsn().equals(Lsn.ZERO)),
            bytes.get(176 + layout.shift) != 0,
            number(layout.dataChecksumsAt) != 0,
            WAL_LEVELS.get(walLevel),
            number(layout.walSegmentAt),
            new TreeMap<>(
                Map.of(
                    "max_connections", moved(180),
                    "max_worker_processes", moved(184),
                    "max_wal_senders", moved(188),
                    "max_prepared_transactions", moved(192),
                    "max_locks_per_transaction", moved(196)))));
  }

  private int number(int at) {
    return bytes.getInt(at);
  }

  private int moved(int at) {
    return number(at + layout.shift);
  }

  private Lsn lsn(int at) {
    return new Lsn(bytes.getLong(at));
  }
}
