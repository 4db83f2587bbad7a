package dev.matriarch.actors.operation;

import dev.matriarch.backup.repository.BackupManifest;
import dev.matriarch.backup.repository.BackupRestore;
import dev.matriarch.backup.repository.ListedArchive;
import dev.matriarch.backup.repository.PgBackRest;
import dev.matriarch.backup.repository.Tuning;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.ReplicaDirectories;
import dev.matriarch.postgres.data.SourceWatch;
import dev.matriarch.postgres.file.IncarnationFile;
import dev.matriarch.postgres.file.OwnedFile;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.process.RestoreTraffic;
import dev.matriarch.postgres.sql.ReplicationProtocol;
import dev.matriarch.protocol.backup.CloneRules;
import dev.matriarch.protocol.backup.Lineage;
import dev.matriarch.protocol.backup.RecoveryRules;
import dev.matriarch.protocol.backup.RepositorySpeed;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.server.Rebuilding;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** Gives the stopped member the files of the last good backup. An instance serves once. */
final class RepositoryRestore {
  /** Is added to the patience for each directory of the archive. */
  private static final Duration PER_LISTING = Duration.ofSeconds(2);

  private static final Duration MEASURE_EVERY = Duration.ofSeconds(1);

  sealed interface Result {
    /**
     * The data can be started.
     *
     * @param start where its replay begins
     * @param leaderEnd the leader's position after the restore
     */
    record Restored(Stanza.Backup backup, Lsn start, Lsn leaderEnd, long segmentBytes)
        implements Result {}

    /** The repository works, but has nothing for this member. No data was changed. */
    record Declined(String reason) implements Result {}

    record Failed(String reason) implements Result {}

    /** The repository is not at fault, and the next attempt keeps what is restored. */
    record Interrupted(String reason) implements Result {}
  }

  private final PostgresHost host;
  private final NodeState node;
  private final Upstream leader;
  private final RestoreDestination destination;
  private final PgBackRest pgBackRest;
  private final Duration began = HostClock.now();
  private final SourceWatch watch;

  private volatile Optional<Duration> listedBy = Optional.empty();
  private volatile Optional<Stanza.Backup> restoring = Optional.empty();
  private volatile int percent;
  private boolean hasBegun;

  // Only the thread that watches uses these.
  private Optional<RepositorySpeed> speed = Optional.empty();
  private Duration measureAt = Duration.ZERO;
  private long copied;
  private Optional<String> givenUp = Optional.empty();

  /**
   * @param watching makes the watch, which polls its argument for a reason to cancel
   */
  RepositoryRestore(
      PostgresHost host,
      NodeState node,
      Upstream leader,
      RestoreDestination destination,
      Function<Supplier<Optional<String>>, SourceWatch> watching) {
    this.host = host;
    this.node = node;
    this.leader = leader;
    this.destination = destination;
    pgBackRest = new PgBackRest(host, node.dynamic().backup().orElseThrow().stanza());
    watch = watching.apply(this::obstacle);
  }

  Duration began() {
    return began;
  }

  /** Leaves the rebuild marker set, unless nothing was changed. */
  Result run(Tools tools) {
    var result = watch.during(() -> attempt(tools));
    if (result instanceof Result.Restored) {
      return result;
    }
    if (givenUp.isPresent()) {
      return new Result.Failed(givenUp.get());
    }
    return watch.ended().isPresent() || Thread.currentThread().isInterrupted()
        ? new Result.Interrupted(watch.ended().orElse("the restore was canceled"))
        : result;
  }

  private Result attempt(Tools tools) {
    try {
      return restore(tools);
    } catch (SQLException e) {
      var reason = "could not query the leader: " + e.getMessage();
      return hasBegun ? new Result.Interrupted(reason) : new Result.Declined(reason);
    } catch (StepFailure e) {
      var reason = StepFailure.reason(e);
      return hasBegun ? new Result.Failed(reason) : new Result.Declined(reason);
    } catch (IOException | PgBackRest.Failure e) {
      return new Result.Failed(StepFailure.reason(e));
    }
  }

  private Result restore(Tools tools) throws IOException, SQLException {
    var wal = LeaderHistory.read(host, node, leader);
    var size = wal.retained().segmentBytes();
    var identifier = node.record().flatMap(ClusterRecord::systemIdentifier).orElse("");
    var lineage =
        new Lineage(
            identifier, tools.binaries().version().major(), wal.timeline(), wal.history(), size);
    listedBy = Optional.of(HostClock.now().plus(RepositorySpeed.PATIENCE));
    var backup = choose(lineage, wal.retained().from());
    StepFailure.ifAny(
        CloneRules.unstreamable(backup, wal.history(), wal.retained().from(), size).stream()
            .toList());
    var start = new Lsn(lineage.number(backup.firstSegment()) * size);
    var directories = destination.plan(backup, start.bytesBehind(leaderEnd()));
    requireTablespaces(backup, directories);
    listedBy = Optional.empty();

    hasBegun = true;
    var isEmpty = destination.prepare(tools, backup, directories);
    restoring = Optional.of(backup);
    var parallel = Tuning.forStoppedMember(pgBackRest, node.dynamic().backup().orElseThrow());
    var restore = new BackupRestore(parallel, backup, it -> percent = it);
    if (isEmpty) {
      restore.into(host.dataDir(), directories.links());
    } else {
      restore.over(host.dataDir(), directories.links());
    }
    restoring = Optional.empty();
    complete(backup);
    // The leader may have removed more WAL meanwhile.
    host.resources()
        .feed()
        .set(LeaderHistory.read(host, node, leader).feed(pgBackRest.stanza(), start));
    return new Result.Restored(backup, start, leaderEnd(), size);
  }

  private Stanza.Backup choose(Lineage lineage, Lsn retained) {
    var stanza = pgBackRest.info();
    var own = stanza.databases().stream().filter(lineage::matches).toList();
    var archive =
        new ListedArchive(
            pgBackRest,
            own,
            lineage.segmentBytes(),
            () -> listedBy = listedBy.map(PER_LISTING::plus));
    var backup =
        switch (RecoveryRules.forStandby(stanza, archive, lineage, retained)) {
          case RecoveryRules.Route route -> route.backup();
          case RecoveryRules.Refused refused ->
              throw new StepFailure(stanza.errors().stream().findFirst().orElse(refused.reason()));
        };
    StepFailure.ifAny(
        CloneRules.superseded(backup, host.resources().generation().get()).stream().toList());
    return backup;
  }

  private void requireTablespaces(Stanza.Backup backup, ReplicaDirectories directories) {
    var stored = BackupManifest.read(pgBackRest, backup).tablespaces().keySet();
    if (!directories.tablespaces().equals(stored)) {
      throw new StepFailure(
          "backup %s has other tablespaces than this member needs"
              .formatted(backup.summary().label()));
    }
  }

  private void complete(Stanza.Backup backup) throws IOException, SQLException {
    destination.replaceConfiguration();
    IncarnationFile.markAsCopy(host.dataDir());
    var generation = host.resources().generation().get();
    if (generation.isPresent() && generation.get().id() != host.generationFile().read()) {
      throw new StepFailure("the backup is from before the cluster's data was replaced");
    }
    // A backup lacks the history file of its own timeline. Later ones arrive by streaming.
    var timeline = WalName.timeline(backup.firstSegment());
    var text = replication().historyFile(timeline);
    if (text.isPresent()) {
      var file = host.dataDir().resolve("pg_wal").resolve(WalName.history(timeline));
      var _ = OwnedFile.replace(file, text.get().getBytes(StandardCharsets.UTF_8), host.dataDir());
    }
  }

  private Lsn leaderEnd() throws SQLException {
    return replication().identifySystem().position().lsn();
  }

  private ReplicationProtocol replication() {
    var role = leader.logins(host.agent(), node.dynamic()).replication();
    return new ReplicationProtocol(PgConnection.to(leader.postgres(), role));
  }

  private Optional<String> obstacle() {
    var now = HostClock.now();
    var backup = restoring;
    if (listedBy.filter(it -> now.compareTo(it) > 0).isPresent()) {
      givenUp = Optional.of("the backup repository does not respond");
    } else if (backup.isPresent() && now.compareTo(measureAt) >= 0) {
      measureAt = now.plus(MEASURE_EVERY);
      givenUp = measure(backup.get(), now);
    }
    return givenUp;
  }

  private Optional<String> measure(Stanza.Backup backup, Duration now) {
    var total = backup.bytes();
    var traffic = RestoreTraffic.into(host.dataDir());
    var written = Math.min(total, traffic.map(RestoreTraffic::written).orElse(0L));
    copied = Math.max(copied, Math.max(written, total * percent / 100));
    watch.report(
        new Rebuilding.Amount(
            copied, total, new Rebuilding.Restore(backup.summary().label(), false)));
    // Without the counters, pgBackRest's own timeouts apply.
    if (traffic.isEmpty()) {
      return Optional.empty();
    }
    var next =
        speed
            .orElseGet(() -> RepositorySpeed.of(began, now))
            .after(traffic.get().read() + traffic.get().written(), now);
    speed = Optional.of(next);
    return destination.reasonToGiveUp(next, total - copied, total, now);
  }
}
