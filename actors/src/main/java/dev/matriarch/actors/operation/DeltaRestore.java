package dev.matriarch.actors.operation;

import dev.matriarch.actors.backup.BackupManifest;
import dev.matriarch.actors.backup.BackupRestore;
import dev.matriarch.actors.backup.ListedArchive;
import dev.matriarch.actors.backup.PgBackRest;
import dev.matriarch.actors.replacement.StepFailure;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.KeptConfiguration;
import dev.matriarch.postgres.data.LinkedDirectory;
import dev.matriarch.postgres.data.MoveAside;
import dev.matriarch.postgres.data.SourceWatch;
import dev.matriarch.postgres.file.IncarnationFile;
import dev.matriarch.postgres.file.MemberSlotsFile;
import dev.matriarch.postgres.file.NewDataDir;
import dev.matriarch.postgres.file.OwnedFile;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.sql.ReplicationProtocol;
import dev.matriarch.protocol.backup.BackupRules;
import dev.matriarch.protocol.backup.DeltaRules;
import dev.matriarch.protocol.backup.Lineage;
import dev.matriarch.protocol.backup.Stanza;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.ArchiveBacklog;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Overwrites the stopped member's data with the last good backup. An instance serves once. */
final class DeltaRestore {
  private static final Logger LOG = LoggerFactory.getLogger(DeltaRestore.class);

  /** For each listing of the repository. A clone is waiting. */
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

  private final PostgresHost host;
  private final NodeState node;
  private final Upstream leader;
  private final PgBackRest pgBackRest;
  private volatile Optional<Duration> readingSince = Optional.empty();

  DeltaRestore(PostgresHost host, NodeState node, Upstream leader) {
    this.host = host;
    this.node = node;
    this.leader = leader;
    pgBackRest = new PgBackRest(host, node.dynamic().backup().orElseThrow().stanza());
  }

  DeltaRules.Data data() {
    var mark = host.resources().mark();
    var identifier = ControlFile.read(host.dataDir()).map(ControlData::systemIdentifier);
    if (node.hasSupersededData() || identifier.filter(it -> !it.equals(identifier())).isPresent()) {
      return DeltaRules.Data.OTHER;
    }
    if (mark.isOf(RebuildMark.Work.DELTA)) {
      return DeltaRules.Data.OVERWRITTEN;
    }
    return identifier.isEmpty() || mark.isOfDivergedData()
        ? DeltaRules.Data.UNKNOWN
        : DeltaRules.Data.OUTDATED;
  }

  private String identifier() {
    return node.record().flatMap(ClusterRecord::systemIdentifier).orElse("");
  }

  /** For any thread. */
  Optional<String> hang() {
    return readingSince
        .filter(it -> HostClock.now().minus(it).compareTo(READ_TIMEOUT) > 0)
        .map(_ -> "the backup repository does not respond");
  }

  /** Leaves the rebuild marker set, unless nothing was changed. */
  Outcome run(Tools tools, SourceWatch watch) {
    try {
      var wal = LeaderHistory.read(host, node, leader);
      var size = wal.retained().segmentBytes();
      var lineage =
          new Lineage(
              identifier(),
              tools.binaries().version().major(),
              wal.timeline(),
              wal.history(),
              size);
      readingSince = Optional.of(HostClock.now());
      var backup =
          BackupRules.lastGood(pgBackRest.info(), lineage)
              .orElseThrow(() -> new StepFailure("the repository has no good backup"));
      requireWal(backup, lineage, wal.retained().from());
      var links = links(backup);
      readingSince = Optional.empty();
      overwrite(tools, backup, links, watch);
      // The leader may have removed more WAL meanwhile.
      var start = new Lsn(lineage.number(backup.firstSegment()) * size);
      host.resources()
          .feed()
          .set(LeaderHistory.read(host, node, leader).feed(pgBackRest.stanza(), start));
      return new Outcome.Done("restored");
    } catch (IOException | SQLException | StepFailure | PgBackRest.Failure e) {
      return new Outcome.Failed(watch.ended().orElseGet(() -> StepFailure.reason(e)));
    }
  }

  private void requireWal(Stanza.Backup backup, Lineage lineage, Lsn retained) {
    var streamed =
        new ArchiveBacklog(lineage.segment(retained.bytes() / lineage.segmentBytes()), List.of());
    var hole =
        BackupRules.hole(
            backup,
            lineage,
            streamed,
            it -> {
              readingSince = Optional.of(HostClock.now());
              return new ListedArchive(
                      pgBackRest, List.of(backup.database()), lineage.segmentBytes())
                  .names(it);
            });
    if (hole.filter(it -> !it.endsWith(".history")).isPresent()) {
      throw new StepFailure("the archive lacks " + hole.get());
    }
  }

  /** Only directories that this member uses are overwritten, whatever paths the backup names. */
  private Map<String, Path> links(Stanza.Backup backup) throws IOException {
    for (var linked : LinkedDirectory.of(host.dataDir())) {
      if (linked.isWal() && !linked.foreign().isEmpty()) {
        throw new StepFailure("it would delete " + linked.foreign());
      }
    }
    var links = new TreeMap<String, Path>();
    for (var link : MoveAside.linksIn(host.dataDir()).keySet()) {
      links.put(String.valueOf(link.getFileName()), Files.readSymbolicLink(link));
    }
    var tablespaces = new TreeSet<>(links.keySet());
    tablespaces.remove("pg_wal");
    if (!tablespaces.equals(BackupManifest.read(pgBackRest, backup).tablespaces().keySet())) {
      throw new StepFailure("the backup has other tablespaces than this member");
    }
    return links;
  }

  private void overwrite(
      Tools tools, Stanza.Backup backup, Map<String, Path> links, SourceWatch watch)
      throws IOException, SQLException {
    var dataDir = host.dataDir();
    var running = RunningPostmaster.in(dataDir);
    if (running.isPresent()) {
      throw new StepFailure(running.get());
    }
    if (Files.notExists(dataDir)
        && NewDataDir.prepare(dataDir, tools.user().switchTo())
            instanceof NewDataDir.Preparation.Refused(var why)) {
      throw new StepFailure(why);
    }
    var mark = host.resources().mark();
    var configuration = new KeptConfiguration(dataDir, mark.controlDir());
    if (!mark.isOf(RebuildMark.Work.DELTA) || !configuration.exists()) {
      configuration.save();
    }
    LOG.warn("overwriting {} with backup {}", dataDir, backup.summary().label());
    new MemberSlotsFile(mark.controlDir()).saveForReplacedData();
    mark.set(RebuildMark.Work.DELTA, dataDir);
    Files.deleteIfExists(dataDir.resolve("postmaster.pid"));
    // pgBackRest fails on a link that root has made.
    for (var link : MoveAside.linksIn(dataDir).keySet()) {
      var argv =
          List.of("ln", "-sfT", "--", Files.readSymbolicLink(link).toString(), link.toString());
      StepFailure.unless(
          PgCommand.of(tools.user().switchTo(), argv).runToSuccess(PostgresHost.LOCAL_WORK));
    }
    var total = backup.bytes() / 1024;
    new BackupRestore(
            pgBackRest,
            backup,
            it -> watch.consumeProgress("%d/%d kB (%d%%)".formatted(total * it / 100, total, it)))
        .over(dataDir, links);
    IncarnationFile.markAsCopy(dataDir);
    configuration.putBack();
    configuration.delete();
    var generation = host.resources().generation().get();
    if (generation.isPresent() && generation.get().id() != host.generationFile().read()) {
      throw new StepFailure("the backup is from before the cluster's data was replaced");
    }
    copyHistory(WalName.timeline(backup.firstSegment()));
  }

  /** A backup lacks the history file of its own timeline. Later ones arrive by streaming. */
  private void copyHistory(int timeline) throws IOException, SQLException {
    var role = leader.logins(host.agent(), node.dynamic()).replication();
    var text =
        new ReplicationProtocol(PgConnection.to(leader.postgres(), role)).historyFile(timeline);
    if (text.isPresent()) {
      var file = host.dataDir().resolve("pg_wal").resolve(WalName.history(timeline));
      var _ = OwnedFile.replace(file, text.get().getBytes(StandardCharsets.UTF_8), host.dataDir());
    }
  }
}
