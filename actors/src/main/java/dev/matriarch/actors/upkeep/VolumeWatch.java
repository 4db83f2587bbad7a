package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.data.LinkedDirectory;
import dev.matriarch.postgres.data.WalLocation;
import dev.matriarch.postgres.file.ServerLogTail;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.status.server.DiskSpace;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Measures and records PostgreSQL's disks, and finds its log. Used by the supervisor only. */
public final class VolumeWatch {
  private static final Duration EVERY = Duration.ofSeconds(5);

  /** The result of the last run. */
  public record Found(List<DiskSpace> disks, Optional<String> serverLog) {
    public static final Found NONE = new Found(List.of(), Optional.empty());
  }

  private final PostgresHost host;
  private final Problems problems;
  private final RepeatedCheck checks;
  private final RepeatedCheck records;
  private volatile Found found = Found.NONE;

  public VolumeWatch(PostgresHost host, Problems problems) {
    this.host = host;
    this.problems = problems;
    checks = new RepeatedCheck("measure the free disk space", EVERY, problems);
    records = new RepeatedCheck("record the volumes of the data", EVERY, problems);
  }

  /** Does not block. */
  public Found look(Duration now) {
    checks.run(now, this::check);
    records.run(now, this::record);
    return found;
  }

  /** Repeated, because a tablespace can be created at any time. */
  private void record() throws IOException {
    if (RunningPostmaster.find(host.dataDir()).isPresent()) {
      host.volumes().record();
    }
  }

  private void check() {
    var log = new ServerLogTail(host.resources().guardian().serverLog(), host.dataDir()).current();
    var disks = measure(host.dataDir());
    found = new Found(disks, Optional.of(log.toString()));
    problems.report("disk space", DiskSpace.shortage(disks));
  }

  private static List<DiskSpace> measure(Path data) {
    var disks = new ArrayList<DiskSpace>();
    space("data", data.toFile()).ifPresent(disks::add);
    space("wal", data.resolve(WalLocation.LINK).toFile()).ifPresent(disks::add);
    try {
      for (var link : LinkedDirectory.tablespaces(data)) {
        space("tablespace " + link.getFileName(), link.toFile()).ifPresent(disks::add);
      }
    } catch (IOException | UncheckedIOException _) {
      // The data is being replaced, or its disk has failed, which the probe reports.
    }
    return List.copyOf(disks);
  }

  /** Empty if the directory does not exist, as before a clone. */
  static Optional<DiskSpace> space(String volume, File directory) {
    var total = directory.getTotalSpace();
    var used = total - directory.getFreeSpace();
    var free = directory.getUsableSpace();
    return Optional.of(new DiskSpace(volume, free, used + free))
        .filter(_ -> total > 0 && directory.exists());
  }
}
