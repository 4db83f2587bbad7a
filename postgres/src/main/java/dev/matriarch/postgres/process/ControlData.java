package dev.matriarch.postgres.process;

import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.postgres.LimitParameters;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What the control file of a data directory says.
 *
 * @param systemIdentifier an unsigned 64-bit number
 * @param checkpoint position of the newest checkpoint record, on its timeline
 * @param checkpointRedo where crash recovery would start
 * @param minimumRecoveryEnd how far a standby must replay to be consistent; empty where that does
 *     not apply
 * @param walSegmentBytes the size of a file of WAL
 * @param limits the primary's values that a hot standby must not fall below, by parameter name
 */
public record ControlData(
    String systemIdentifier,
    State state,
    Position checkpoint,
    Lsn checkpointRedo,
    Optional<Position> minimumRecoveryEnd,
    boolean walLogHints,
    boolean dataChecksums,
    String walLevel,
    int walSegmentBytes,
    SortedMap<String, Integer> limits) {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final long DEFAULT_MIN_WAL_BYTES = 80L << 20;
  private static final long DEFAULT_MAX_WAL_BYTES = 1L << 30;

  /**
   * The state of the server when it last wrote its control file. The order is that of DBState, by
   * which {@link ControlFile} reads it.
   */
  public enum State {
    STARTING_UP("starting up"),
    SHUT_DOWN("shut down"),
    SHUT_DOWN_IN_RECOVERY("shut down in recovery"),
    SHUTTING_DOWN("shutting down"),
    IN_CRASH_RECOVERY("in crash recovery"),
    IN_ARCHIVE_RECOVERY("in archive recovery"),
    IN_PRODUCTION("in production");

    private final String printed;

    State(String printed) {
      this.printed = printed;
    }

    /** A primary that has not been shut down: its write-ahead log has to be replayed to its end. */
    public boolean isUncleanPrimary() {
      return this == IN_PRODUCTION || this == SHUTTING_DOWN || this == IN_CRASH_RECOVERY;
    }

    static State parse(String text) {
      return Arrays.stream(values())
          .filter(state -> state.printed.equals(text))
          .findFirst()
          .orElseThrow(() -> new IllegalArgumentException("unknown cluster state '" + text + "'"));
    }
  }

  /**
   * The latest position in the control file, on the latest timeline. A promotion records its
   * timeline in the minimum recovery point at once, but in the checkpoint only later ({@code
   * CreateEndOfRecoveryRecord}, xlog.c).
   */
  public Position newest() {
    return minimumRecoveryEnd
        .filter(it -> it.timeline() > checkpoint.timeline())
        .orElse(checkpoint);
  }

  /**
   * For a server that runs without the cluster's configuration: {@code min_wal_size} and {@code
   * max_wal_size}. PostgreSQL does not start unless both are at least two segments, which its
   * defaults need not be.
   */
  public Map<String, String> walSizes() {
    return walSizes(DEFAULT_MAX_WAL_BYTES);
  }

  /** As above, with another wish for {@code max_wal_size}. */
  public Map<String, String> walSizes(long maxBytes) {
    return Map.of(
        "min_wal_size", walSize(DEFAULT_MIN_WAL_BYTES), "max_wal_size", walSize(maxBytes));
  }

  private String walSize(long bytes) {
    return (Math.max(bytes, 2L * walSegmentBytes) >> 20) + "MB";
  }

  /** The name of the WAL file that holds this position on the checkpoint's timeline. */
  public String walFile(long lsn) {
    return WalName.segment(checkpoint.timeline(), lsn, walSegmentBytes);
  }

  /** The result of reading the control file. */
  public sealed interface Reading {
    record Read(ControlData data) implements Reading {}

    /** There is no control file, or it is damaged. */
    record Unreadable(String reason) implements Reading {}
  }

  /** Parses the file directly, and falls back to pg_controldata. */
  public static Reading read(PgBinaries binaries, OsUser user, Path dataDir) {
    return ControlFile.read(dataDir)
        .<Reading>map(Reading.Read::new)
        .orElseGet(() -> printed(binaries, user, dataDir));
  }

  /** Runs pg_controldata, and parses its output. */
  static Reading printed(PgBinaries binaries, OsUser user, Path dataDir) {
    var command =
        PgCommand.of(
            user.switchTo(), List.of(binaries.program("pg_controldata"), "-D", dataDir.toString()));
    return switch (command.run(TIMEOUT)) {
      case PgCommand.Result.Exited(var code, var stdout, _) when code == 0 -> parse(stdout);
      case PgCommand.Result.Exited(var code, _, var tail) ->
          new Reading.Unreadable("pg_controldata exited with status %d: %s".formatted(code, tail));
      case PgCommand.Result.TimedOut(var after, _) ->
          new Reading.Unreadable("pg_controldata timed out after " + after);
      case PgCommand.Result.NotRun(var reason) -> new Reading.Unreadable(reason);
    };
  }

  static Reading parse(String printed) {
    var values = new HashMap<String, String>();
    for (var line : printed.lines().toList()) {
      if (line.startsWith("WARNING: ")) {
        return new Reading.Unreadable("the control file is damaged: " + line);
      }
      var colon = line.indexOf(':');
      if (colon > 0) {
        values.put(line.substring(0, colon), line.substring(colon + 1).strip());
      }
    }
    try {
      return new Reading.Read(of(values));
    } catch (IllegalArgumentException e) {
      return new Reading.Unreadable(
          "could not parse the output of pg_controldata: " + e.getMessage());
    }
  }

  private static ControlData of(Map<String, String> values) {
    var limits = new TreeMap<String, Integer>();
    LimitParameters.BY_LABEL.forEach(
        (label, parameter) -> limits.put(parameter, Integer.parseInt(value(values, label))));
    var recoveryEnd = Lsn.parse(value(values, "Minimum recovery ending location"));
    return new ControlData(
        value(values, "Database system identifier"),
        State.parse(value(values, "Database cluster state")),
        new Position(
            Integer.parseInt(value(values, "Latest checkpoint's TimeLineID")),
            Lsn.parse(value(values, "Latest checkpoint location"))),
        Lsn.parse(value(values, "Latest checkpoint's REDO location")),
        Optional.of(recoveryEnd)
            .filter(lsn -> !lsn.equals(Lsn.ZERO))
            .map(lsn ->
                new Position(
                    Integer.parseInt(value(values, "Min recovery ending loc's timeline")), lsn)),
        value(values, "wal_log_hints setting").equals("on"),
        !value(values, "Data page checksum version").equals("0"),
        value(values, "wal_level setting"),
        Integer.parseInt(value(values, "Bytes per WAL segment")),
        limits);
  }

  private static String value(Map<String, String> values, String label) {
    return Optional.ofNullable(values.get(label))
        .orElseThrow(() -> new IllegalArgumentException("missing line '" + label + "'"));
  }
}
