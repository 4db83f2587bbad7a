package dev.matriarch.actors.operation;

import dev.matriarch.postgres.CloneSpace;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Remains;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.FillPeriod;
import dev.matriarch.postgres.data.KeptConfiguration;
import dev.matriarch.postgres.data.LeaderFiles;
import dev.matriarch.postgres.data.LinkedDirectory;
import dev.matriarch.postgres.data.ReplicaDirectories;
import dev.matriarch.postgres.file.MemberSlotsFile;
import dev.matriarch.postgres.file.NewDataDir;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.backup.CloneRules;
import dev.matriarch.protocol.backup.RepositorySpeed;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All that differs between a {@link RepositoryRestore} over existing data and one into empty
 * directories. The methods are called in their order, and may throw a {@link StepFailure}.
 */
sealed interface RestoreDestination {
  /**
   * Changes nothing.
   *
   * @param walBytes from the start of the backup to the leader's position
   */
  ReplicaDirectories plan(Stanza.Backup backup, long walBytes) throws IOException, SQLException;

  /** Sets the rebuild marker, and returns whether the directories are empty. */
  boolean prepare(Tools tools, Stanza.Backup backup, ReplicaDirectories directories)
      throws IOException;

  /** Polled on another thread while the files are restored. */
  Optional<String> reasonToGiveUp(RepositorySpeed speed, long remaining, long total, Duration now);

  /** The files in the backup are outdated. */
  void replaceConfiguration() throws IOException;

  private static void requireStopped(PostgresHost host) {
    StepFailure.ifAny(RunningPostmaster.in(host.dataDir()).stream().toList());
  }

  private static void create(PostgresHost host, Tools tools) throws IOException {
    if (NewDataDir.prepare(host.dataDir(), tools.user().switchTo())
        instanceof NewDataDir.Preparation.Refused(var why)) {
      throw new StepFailure(why);
    }
  }

  /** A delta restore: the member's data is overwritten, and its configuration is kept. */
  record Existing(PostgresHost host) implements RestoreDestination {
    private static final Logger LOG = LoggerFactory.getLogger(RestoreDestination.class);

    @Override
    public ReplicaDirectories plan(Stanza.Backup backup, long walBytes) throws IOException {
      for (var linked : LinkedDirectory.of(host.dataDir())) {
        if (linked.isWal() && !linked.foreign().isEmpty()) {
          throw new StepFailure("it would delete " + linked.foreign());
        }
      }
      return ReplicaDirectories.existing(host.dataDir());
    }

    @Override
    public boolean prepare(Tools tools, Stanza.Backup backup, ReplicaDirectories directories)
        throws IOException {
      var dataDir = host.dataDir();
      requireStopped(host);
      if (Files.notExists(dataDir)) {
        create(host, tools);
      }
      var mark = host.resources().mark();
      if (!mark.isOf(RebuildMark.Work.DELTA) || !configuration().exists()) {
        configuration().save();
      }
      LOG.warn("overwriting {} with backup {}", dataDir, backup.summary().label());
      new MemberSlotsFile(mark.controlDir()).saveForReplacedData();
      mark.set(RebuildMark.Work.DELTA, dataDir);
      Files.deleteIfExists(dataDir.resolve("postmaster.pid"));
      // pgBackRest fails on a link that root has made.
      for (var linked : LinkedDirectory.of(dataDir)) {
        var link = linked.link();
        var argv =
            List.of("ln", "-sfT", "--", Files.readSymbolicLink(link).toString(), link.toString());
        StepFailure.unless(
            PgCommand.of(tools.user().switchTo(), argv).runToSuccess(PostgresHost.LOCAL_WORK));
      }
      return false;
    }

    /** A slow restore continues, because there may be no room for a clone. */
    @Override
    public Optional<String> reasonToGiveUp(
        RepositorySpeed speed, long remaining, long total, Duration now) {
      return speed.hang(now);
    }

    @Override
    public void replaceConfiguration() throws IOException {
      configuration().putBack();
      configuration().delete();
    }

    private KeptConfiguration configuration() {
      return new KeptConfiguration(host.dataDir(), host.resources().mark().controlDir());
    }
  }

  /** In place of a clone, with its directories and the leader's configuration. */
  final class Empty implements RestoreDestination {
    private static final Logger LOG = LoggerFactory.getLogger(RepositoryRestore.class);

    private final PostgresHost host;
    private final PgConnection leader;
    private final boolean isPartial;
    private Optional<LeaderFiles> files = Optional.empty();

    /**
     * @param leader as the rewind role
     * @param isPartial the directory has an unfinished restore of this kind
     */
    Empty(PostgresHost host, PgConnection leader, boolean isPartial) {
      this.host = host;
      this.leader = leader;
      this.isPartial = isPartial;
    }

    @Override
    public ReplicaDirectories plan(Stanza.Backup backup, long walBytes)
        throws IOException, SQLException {
      try (var connection = leader.open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
        var directories =
            ReplicaDirectories.ofClone(
                host.walLocation(), host.settings().basebackup(), connection);
        var free = isPartial ? Optional.<Long>empty() : directories.freeBytes();
        StepFailure.ifAny(CloneRules.drawback(backup, walBytes, free).stream().toList());
        files = Optional.of(LeaderFiles.read(connection));
        return directories;
      }
    }

    @Override
    public boolean prepare(Tools tools, Stanza.Backup backup, ReplicaDirectories directories)
        throws IOException {
      var dataDir = host.dataDir();
      var label = backup.summary().label();
      requireStopped(host);
      if (isPartial && canResume(directories)) {
        LOG.info("resuming the restore into {} with backup {}", dataDir, label);
        Files.deleteIfExists(dataDir.resolve("postmaster.pid"));
        return false;
      }
      if (isPartial) {
        discard(host, tools);
      }
      StepFailure.unless(new Remains(dataDir).replace(host.ownDirectories()));
      var _ = host.walLocation().requireNext();
      StepFailure.ifAny(directories.taken().map(it -> it + " is not empty").stream().toList());
      create(host, tools);
      LOG.info("restoring backup {} into {}", label, dataDir);
      FillPeriod.ofRestore(host.resources().mark().controlDir()).begin(Instant.now());
      host.resources().mark().set(RebuildMark.Work.DELTA_FROM_EMPTY, dataDir);
      return true;
    }

    /** pgBackRest refuses a delta restore without one of these files. */
    private boolean canResume(ReplicaDirectories directories) throws IOException {
      return ReplicaDirectories.existing(host.dataDir()).equals(directories)
          && Stream.of("PG_VERSION", "backup.manifest")
              .anyMatch(it -> Files.exists(host.dataDir().resolve(it)));
    }

    @Override
    public Optional<String> reasonToGiveUp(
        RepositorySpeed speed, long remaining, long total, Duration now) {
      return CloneSpace.exhausted(host.dataDir()).or(() -> speed.delay(remaining, total, now));
    }

    @Override
    public void replaceConfiguration() throws IOException {
      files.orElseThrow().replaceIn(host.dataDir());
    }

    /** Deletes what such a restore has left, because a clone may not fit beside it. */
    static void discard(PostgresHost host, Tools tools) throws IOException {
      requireStopped(host);
      var mark = host.resources().mark();
      mark.set(RebuildMark.Work.DELTA_FROM_EMPTY, host.dataDir());
      LOG.info("removing the unfinished restore in {}", host.dataDir());
      ReplicaDirectories.existing(host.dataDir()).clear(tools.binaries().version().major());
      mark.clear();
    }
  }
}
