package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.chaos.Bounds;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Brings about the circumstances of a case that endanger the WAL archive. */
final class ArchiveStaging {
  /** Three times {@code wal_keep_size}. */
  private static final int BACKLOG_SEGMENTS = 6;

  /** An agent could take a refusal that lasts this long for a duplicate file. */
  private static final Duration REFUSALS = Duration.ofSeconds(10);

  private final SweptCluster swept;
  private final TestCluster cluster;
  private final Case plan;
  private final CaseLog log;
  private final Operator operator;

  /** The primary's current segment when the procedure began. */
  private String segment = "";

  ArchiveStaging(SweptCluster swept, Case plan, CaseLog log, Operator operator) {
    this.swept = swept;
    this.cluster = swept.members();
    this.plan = plan;
    this.log = log;
    this.operator = operator;
  }

  /** Before the procedure. */
  void prepare(Cast cast, Clients clients) {
    if (plan.has(Condition.UNREACHABLE_SOURCE)) {
      operator.closePort(cast.standby());
    }
    plan.repositoryFault()
        .ifPresent(it -> {
          awaitEmptyQueue(cast.primary());
          log.note("the repository becomes " + it.option());
          swept.breakRepository(it);
          writeBacklog(cast, clients);
        });
    if (plan.has(Condition.CUT_OFF_FIRST)) {
      segment = segmentAhead(cast.primary(), 0);
      // The primary's shutdown ends the current segment.
      recycle(cast.subject(), segmentAhead(cast.primary(), 1));
      recycle(cast.subject(), segmentAhead(cast.primary(), 2));
    }
  }

  /** Otherwise the backlog might begin with a segment that the repository has. */
  private void awaitEmptyQueue(JvmNode primary) {
    var waiting = "SELECT name FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready'";
    cluster.await("the archiver", TestCluster.TIMEOUT, () -> primary.query(waiting).isEmpty());
  }

  private void writeBacklog(Cast cast, Clients clients) {
    var segments = clients.completeSegments(plan.has(Condition.BACKLOG) ? BACKLOG_SEGMENTS : 1);
    log.note("the backlog is " + segments);
    if (plan.has(Condition.BACKLOG)) {
      removeOldWal(cast.primary(), clients);
    }
    if (plan.has(Condition.STANDBYS_LACK_BACKLOG)) {
      for (var standby : cluster.others(cast.primary())) {
        var wal = standby.dataDir().resolve("pg_wal");
        for (var name : segments.subList(0, BACKLOG_SEGMENTS / 2)) {
          UncheckedFiles.delete(wal.resolve(name));
          UncheckedFiles.delete(wal.resolve("archive_status/" + name + ".done"));
        }
      }
    }
  }

  /** Runs checkpoints on all members, once the members' slots no longer keep the WAL by chance. */
  private void removeOldWal(JvmNode primary, Clients clients) {
    var behind =
        "SELECT 1 FROM pg_replication_slots WHERE slot_name IN (%s) AND '%s' - restart_lsn > 1 << 25"
            .formatted(
                cluster.nodes().stream().map("'%s'"::formatted).collect(Collectors.joining(", ")),
                primary.query("SELECT pg_current_wal_flush_lsn()").getFirst());
    cluster.await(
        "the members' slots to advance",
        TestCluster.TIMEOUT,
        () -> cluster.nodes().stream().allMatch(it -> it.query(behind).isEmpty()));
    clients.checkpoint(primary);
  }

  private static String segmentAhead(JvmNode primary, int segments) {
    return primary
        .query("SELECT pg_walfile_name(pg_current_wal_lsn() + (%d << 24))".formatted(segments))
        .getFirst();
  }

  /** Gives a future segment the leftovers in its last page that a recycled file has. */
  private void recycle(JvmNode standby, String name) {
    cluster
        .asPostgres(
            "dd",
            "if=/dev/urandom",
            "of=" + standby.dataDir().resolve("pg_wal").resolve(name),
            "bs=8k",
            "seek=2047",
            "count=1",
            "conv=notrunc")
        .require();
  }

  /** Lets a successor that is cut off archive the last segment of the old timeline. */
  void beforePowerLoss(List<JvmNode> victims) {
    if (plan.has(Condition.CUT_OFF_FIRST)) {
      // It stops when its lease expires.
      var end = System.nanoTime() + CaseRun.LEASE.toNanos();
      while (System.nanoTime() < end && !victims.stream().allMatch(it -> hasPartial(it, ".done"))) {
        Await.pause(Duration.ofMillis(50));
      }
      log.note("cut the power of " + victims);
    }
  }

  private boolean hasPartial(JvmNode node, String status) {
    return UncheckedFiles.list(node.dataDir().resolve("pg_wal/archive_status")).stream()
        .map(it -> it.getFileName().toString())
        .anyMatch(it ->
            it.regionMatches(0, segment, 0, 8)
                && it.compareTo(segment) > 0
                && it.endsWith(".partial" + status));
  }

  /**
   * Once the survivors have a primary: verifies the circumstances, and returns one that a race has
   * prevented.
   *
   * @param mark the length of the log when the procedure began
   */
  Optional<String> missed(List<JvmNode> victims, JvmNode primary, int mark) {
    if (plan.has(Condition.UNREACHABLE_SOURCE) && log.showing(Step.WAL_TRANSFER, mark).isEmpty()) {
      throw new IllegalStateException("could not make %s copy WAL".formatted(primary));
    }
    if (plan.has(Condition.CUT_OFF_FIRST)
        && !(victims.stream().allMatch(it -> hasPartial(it, ".done"))
            && (hasPartial(primary, ".ready") || hasPartial(primary, ".done")))) {
      return Optional.of("the partial segment was not offered twice");
    }
    return Optional.empty();
  }

  /** Lets the new primary meet the fault of the repository, and repairs that. */
  void endFault(JvmNode primary, Clients clients) {
    if (plan.has(Condition.REPOSITORY_FULL) && swept.isRepositoryBroken()) {
      var refused =
          "SELECT 1 FROM pg_stat_archiver WHERE last_failed_time > '%s'".formatted(log.begun());
      cluster.await(
          "a refusal of the repository",
          Bounds.RECOVERY,
          () -> primary.tryQuery(refused).isPresent());
      Await.pause(REFUSALS);
    }
    if (plan.has(Condition.STANDBYS_LACK_BACKLOG)) {
      removeOldWal(primary, clients);
    }
    if (swept.isRepositoryBroken()) {
      log.note("the repository works again");
      swept.repairRepository();
    }
  }

  /** Once the old primary has closed the gap, nothing of that may remain. */
  void awaitCleanup(JvmNode primary) {
    if (plan.has(Condition.STANDBYS_LACK_BACKLOG)) {
      cluster.await(
          "the end of the conditions archive_gap and unarchived_wal, and of wal_recycle = off",
          TestCluster.TIMEOUT,
          () -> {
            var status = primary.rest().get("/cluster");
            return status.ok()
                && Stream.of("\"archive_gap\"", "\"unarchived_wal\"")
                    .noneMatch(status.body()::contains)
                && cluster.nodes().stream()
                    .allMatch(it -> it.tryQuery("SHOW wal_recycle").equals(Optional.of("on")));
          });
    }
  }
}
