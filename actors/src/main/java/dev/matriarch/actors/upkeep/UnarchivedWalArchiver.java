package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.file.TimelineFiles;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.wal.UnarchivedWal.Directory;
import dev.matriarch.postgres.wal.WalOrigin;
import dev.matriarch.protocol.backup.Lineage;
import dev.matriarch.protocol.backup.UnarchivedWalRules;
import dev.matriarch.protocol.backup.UnarchivedWalRules.KeptFile;
import dev.matriarch.protocol.backup.UnarchivedWalRules.Peers;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.backup.ArchiveBacklog;
import dev.matriarch.protocol.status.backup.ArchiveRepair;
import dev.matriarch.protocol.status.backup.SegmentRange;
import dev.matriarch.protocol.status.text.ProgressText;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the {@link UnarchivedWalRules} to the files that are set aside, and to the recorded gaps.
 * For one background task at a time.
 */
final class UnarchivedWalArchiver {
  private static final Logger LOG = LoggerFactory.getLogger(UnarchivedWalArchiver.class);

  /**
   * The cluster at the start of a round.
   *
   * @param timeline the leader's; empty while this member must archive nothing
   * @param foreign the timelines that another server has put into the archive
   * @param own the backlog of this member, if it is the primary
   */
  record View(
      Optional<ClusterRecord> known,
      Optional<Integer> timeline,
      Set<Integer> foreign,
      Peers peers,
      Optional<ArchiveBacklog> own) {}

  private final PostgresHost host;
  private final Problems problems;
  private final WalOffers offers;
  private volatile ArchiveRepair report = ArchiveRepair.NONE;

  UnarchivedWalArchiver(PostgresHost host, Problems problems, WalOffers offers) {
    this.host = host;
    this.problems = problems;
    this.offers = offers;
  }

  /** For any thread. */
  ArchiveRepair report() {
    return report;
  }

  /** Blocks for a few seconds, or as long as a command may take. */
  void run(View view) throws IOException {
    offers.observe(view.own());
    var store = host.unarchivedWal();
    var gaps = host.archiveGap().gaps();
    var directories = new LinkedHashMap<Directory, List<KeptFile>>();
    for (var directory : store.directories()) {
      directories.put(directory, giveUpExcess(directory, view.peers().withGaps(gaps)));
    }
    var isNeeded = !directories.isEmpty() || !gaps.isEmpty() || !view.peers().doubtful().isEmpty();
    var origin = isNeeded ? WalOrigin.of(host.dataDir()) : Optional.<WalOrigin>empty();
    var cluster = origin.flatMap(it -> lineage(view, it));
    // Before a command runs, because it may hang.
    publish(view, origin, cluster, directories);
    // The status of this member may not show its newest gap yet.
    var peers = view.peers().withGaps(report.gaps());
    for (var entry : directories.entrySet()) {
      var directory = entry.getKey();
      var files = entry.getValue();
      if (cluster.isPresent() && origin.equals(Optional.of(directory.origin()))) {
        offers.offer(directory, due(directory, files, cluster.get(), view), peers, cluster.get());
      }
      if (store.removeIfEmpty(directory)) {
        LOG.info("removed {}, which has no unarchived WAL left", directory.path());
        offers.reset();
      }
    }
  }

  private Optional<Lineage> lineage(View view, WalOrigin origin) {
    var control = ControlFile.read(host.dataDir());
    if (view.timeline().isEmpty() || control.isEmpty() || !isOfCluster(origin, view)) {
      return Optional.empty();
    }
    int timeline = view.timeline().get();
    var history =
        timeline == 1
            ? Optional.of(TimelineHistory.EMPTY)
            : TimelineFiles.history(host.dataDir(), timeline);
    return history.map(it -> Lineage.ofWal(timeline, it, control.get().walSegmentBytes()));
  }

  private static boolean isOfCluster(WalOrigin origin, View view) {
    return view.known()
        .map(it ->
            UnarchivedWalRules.isOfCluster(it, origin.systemIdentifier(), origin.generation()))
        .orElse(true);
  }

  /** Returns the remaining files. */
  private List<KeptFile> giveUpExcess(Directory directory, Peers peers) throws IOException {
    var files = directory.files();
    var victims = UnarchivedWalRules.toGiveUp(files, directory.freeBytes());
    if (victims.isEmpty()) {
      return files;
    }
    for (var file : victims) {
      directory.remove(file.name());
    }
    LOG.warn(
        "removed the WAL segments {} from {}, because they took more space than was free",
        range(victims.stream()).orElseThrow().text(),
        directory.path());
    // After the removal, which has made room for the record.
    range(victims.stream().filter(it -> UnarchivedWalRules.isLoss(it.name(), peers)))
        .ifPresent(it ->
            host.archiveGap()
                .record("this member had no room to keep its unarchived WAL " + it.text()));
    return directory.files();
  }

  /** Removes the abandoned files, and returns the names of those that can be archived now. */
  private static List<String> due(
      Directory directory, List<KeptFile> files, Lineage cluster, View view) throws IOException {
    var due = new ArrayList<String>();
    var abandoned = new ArrayList<String>();
    for (var file : files) {
      switch (UnarchivedWalRules.judge(file, cluster, view.foreign(), view.peers())) {
        case ARCHIVE -> due.add(file.name());
        case ABANDONED -> {
          directory.remove(file.name());
          abandoned.add(file.name());
        }
        case WAIT -> {}
      }
    }
    if (!abandoned.isEmpty()) {
      LOG.info(
          "not archiving {}, because timeline {} does not continue that WAL",
          new SegmentRange(abandoned.getFirst(), abandoned.getLast()).text(),
          cluster.timeline());
    }
    return due;
  }

  private void publish(
      View view,
      Optional<WalOrigin> origin,
      Optional<Lineage> cluster,
      Map<Directory, List<KeptFile>> directories)
      throws IOException {
    var own = List.<SegmentRange>of();
    if (origin.isPresent() && isOfCluster(origin.get(), view)) {
      own = host.archivedRanges(origin.get()).read();
    }
    if (cluster.isPresent()) {
      var archived = Stream.concat(own.stream(), view.peers().archived().stream()).toList();
      host.archiveGap().clearFilled(it -> UnarchivedWalRules.isFilled(it, cluster.get(), archived));
    }
    var pending = new ArrayList<KeptFile>();
    var conditions = new ArrayList<Condition>();
    for (var entry : directories.entrySet()) {
      var directory = entry.getKey();
      var files = entry.getValue();
      if (!files.isEmpty()) {
        conditions.add(condition(directory, files, view));
      }
      if (cluster.isPresent() && origin.equals(Optional.of(directory.origin()))) {
        pending.addAll(files);
      }
    }
    problems.report(
        "unarchived WAL", conditions.stream().max(Comparator.comparing(Condition::severity)));
    report =
        new ArchiveRepair(
            host.archiveGap().gaps(),
            host.archiveGap().lacking(),
            range(pending.stream()),
            offers.failure().isPresent() ? Optional.empty() : range(pending.stream()),
            own.stream()
                .filter(it -> view.peers().doubtful().stream().anyMatch(it::overlaps))
                .toList());
  }

  private Condition condition(Directory directory, List<KeptFile> files, View view) {
    var keeps =
        "keeps %s of WAL that it has not archived in %s"
            .formatted(
                ProgressText.size(files.stream().mapToLong(KeptFile::bytes).sum()),
                directory.path());
    if (!isOfCluster(directory.origin(), view)) {
      return ConditionCode.UNARCHIVED_WAL
          .of(keeps + ". That WAL is not archived, because the cluster's data has been replaced")
          .advise("Delete the directory unless you need to recover the earlier data");
    }
    var mayBeLast =
        files.stream().anyMatch(it -> UnarchivedWalRules.isLoss(it.name(), view.peers()));
    var failure = offers.failure();
    if (failure.isEmpty()) {
      return ConditionCode.UNARCHIVED_WAL
          .of(keeps + ", and archives it after the leader's backlog")
          .with(Severity.NOTE);
    }
    return ConditionCode.UNARCHIVED_WAL
        .of("%s: %s".formatted(keeps, failure.get()))
        .advise("Repair WAL archiving, or copy the missing files to the archive and delete them")
        .with(mayBeLast ? Severity.WARNING : Severity.NOTE);
  }

  private static Optional<SegmentRange> range(Stream<KeptFile> files) {
    var names = files.map(KeptFile::name).filter(WalName::isSegment).sorted().toList();
    return names.isEmpty()
        ? Optional.empty()
        : Optional.of(new SegmentRange(names.getFirst(), names.getLast()));
  }
}
