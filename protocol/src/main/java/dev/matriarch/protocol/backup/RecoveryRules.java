package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Plans every recovery from the repository: the backup, the timeline, and the WAL to expect. */
public final class RecoveryRules {
  /** How far the repository's clock may lag, if a primary has just archived its WAL. */
  private static final Duration SKEW = Duration.ofMinutes(1);

  /** The result of the choice. */
  public sealed interface Choice {}

  /**
   * What to restore and replay.
   *
   * @param target the requested one, or the position of the requested restore point
   */
  public record Route(Stanza.Backup backup, int timeline, RestoreTarget target, ExpectedWal wal)
      implements Choice {}

  /**
   * Why a target is not reached.
   *
   * @param isHole the operator can accept that. Otherwise the reason says what to do
   * @param damaged the backup that only its invalid page checksums exclude
   */
  public record Refused(String reason, boolean isHole, Optional<Stanza.Backup> damaged)
      implements Choice {
    public static final String STOP_AT_HOLE = "To accept the loss, add --stop-at-hole.";

    public Refused(String reason, boolean isHole) {
      this(reason, isHole, Optional.empty());
    }

    public Refused(String reason) {
      this(reason, false);
    }

    /** With what the operator of this command does about a hole. */
    public String text(String remedy) {
      return isHole ? reason + " " + remedy : reason;
    }
  }

  private RecoveryRules() {}

  /**
   * Chooses without the cluster's record, for a stanza in one repository.
   *
   * @param stanza with the databases from before each major upgrade too, oldest first
   */
  public static Choice choose(
      Stanza stanza, Function<Stanza.Database, WalArchive> archives, RecoveryRequest request) {
    var usable =
        (request.allowsDamage() ? stanza.allowingDamage() : stanza)
            .backups().stream()
                .filter(it -> !it.hasErrors() && it.isCompleteAt(request.target()))
                .toList();
    if (usable.isEmpty()) {
      return noBackup(stanza, stanza.databases(), request.target());
    }

    var database = usable.getLast().database();
    var backups = usable.stream().filter(it -> it.database().equals(database)).toList();
    var own = new Stanza(stanza.name(), List.of(database), backups, List.of());
    var choice = new TimelineChoice(own, archives.apply(database), request).choose();

    var current = stanza.databases().getLast();
    return choice instanceof Route route
            && request.target() instanceof RestoreTarget.Latest
            && !database.equals(current)
        ? new Refused(
            "stanza %s was upgraded to other data (PostgreSQL %s), of which it has no good backup. To recover the data from before that, add: --to %s"
                .formatted(stanza.name(), current.major(), route.wal().archivedAt()))
        : choice;
  }

  /**
   * Chooses on a known timeline history: the newest backup that has its WAL, and precedes the
   * target.
   */
  public static Choice choose(ArchiveCoverage history, RecoveryRequest request) {
    var coverage = request.allowsDamage() ? history.allowingDamage() : history;
    var target = request.target();
    if (target instanceof RestoreTarget.Point(var name) && !coverage.goodBackups().isEmpty()) {
      var point = coverage.archive().restorePoint(name, coverage.segments());
      if (point.isEmpty()) {
        return new Refused(
            "the WAL archive has no restore point \"%s\" after the oldest good backup, on the history of timeline %d. Check the name, or choose a time."
                .formatted(name, coverage.data().timeline()));
      }
      var missing = coverage.missingAfter(point.get());
      if (missing.isPresent() && !request.stopsAtHole()) {
        return new Refused(
            "the last restore point \"%s\" in the WAL archive is at %s, but segment %s is not archived, and may have a later one. If you mean this one, give its LSN as the target."
                .formatted(name, point.get().format(), missing.get()),
            true);
      }
      target = new RestoreTarget.Position(point.get());
    }

    var withoutWal = Optional.<Stanza.Backup>empty();
    for (var backup : coverage.goodBackups().reversed()) {
      if (precedes(backup, target, coverage.data())) {
        var span = coverage.span(backup);
        if (span.isPresent()) {
          return checked(coverage, span.get(), target, request.stopsAtHole());
        }
        withoutWal = withoutWal.or(() -> Optional.of(backup));
      }
    }
    var stanza = coverage.stanza();
    if (withoutWal.isPresent()) {
      return new Refused(
          "backup %s cannot be restored: files are missing from the WAL archive of stanza %s. Check that the repository is complete."
              .formatted(withoutWal.get().summary().label(), stanza.name()));
    }
    return noBackup(
        stanza, stanza.databases().stream().filter(coverage.data()::matches).toList(), target);
  }

  /**
   * Chooses for a standby. The archive must reach the WAL that the leader still has, and have no
   * hole beyond it either, because the leader may remove that WAL during the restore.
   *
   * @param streamedFrom the start of that WAL
   */
  public static Choice forStandby(
      Stanza stanza, WalArchive archive, Lineage leader, Lsn streamedFrom) {
    var streamed = Optional.of(leader.segment(streamedFrom.bytes() / leader.segmentBytes()));
    var coverage = new ArchiveCoverage(stanza, archive, leader, leader.timeline(), streamed);
    var choice =
        choose(
            coverage,
            new RecoveryRequest(new RestoreTarget.Latest(), Optional.empty(), true, false));
    if (!(choice instanceof Route route)) {
      return new Refused("the repository has no good backup");
    }
    var lost = coverage.span(route.backup()).flatMap(ArchiveCoverage.Span::hole);
    return lost.isPresent() ? new Refused("the archive lacks " + lost.get(), true) : route;
  }

  /**
   * Why no backup precedes the target, and what to do.
   *
   * @param own the databases of the stanza that have the cluster's data
   */
  public static Refused noBackup(Stanza stanza, List<Stanza.Database> own, RestoreTarget target) {
    var refusal =
        "stanza %s has no good backup from which a recovery reaches %s."
            .formatted(stanza.name(), target.text());
    var backups = stanza.backups().stream().filter(it -> own.contains(it.database())).toList();
    var damaged =
        backups.stream()
            .filter(it -> it.hasErrors() && it.isCompleteAt(target))
            .max(Comparator.comparing(it -> it.summary().label()));
    if (damaged.isPresent()) {
      return new Refused(
          "%s Backup %s has pages with invalid checksums. To restore it with that damage, add --allow-damaged."
              .formatted(refusal, damaged.get().summary().label()),
          false,
          damaged);
    }
    var former =
        stanza.backups().stream()
            .filter(it -> !backups.contains(it) && !it.hasErrors() && it.isCompleteAt(target))
            .reduce((_, last) -> last);
    if (former.isPresent() && target instanceof RestoreTarget.At) {
      return new Refused(
          "backup %s precedes %s, but has former data of the stanza (PostgreSQL %s), as from before a major upgrade. It cannot replace this cluster's data. Recover it as a new cluster: matriarch init --from-backup --to '%2$s'"
              .formatted(
                  former.get().summary().label(), target.text(), former.get().database().major()));
    }
    return new Refused(
        refusal
            + backups.stream()
                .map(it -> Instant.ofEpochSecond(it.summary().finishedAt()))
                .min(Comparator.naturalOrder())
                .map(" The oldest backup ended at %s."::formatted)
                .orElse(" It has no backups of this data."));
  }

  /** A backup ends with a segment switch, so no commit follows it in its last segment. */
  private static boolean precedes(Stanza.Backup backup, RestoreTarget target, Lineage data) {
    return target instanceof RestoreTarget.Position(var lsn)
        ? data.number(backup.lastSegment()) < Long.divideUnsigned(lsn.bytes(), data.segmentBytes())
        : backup.isCompleteAt(target);
  }

  private static Choice checked(
      ArchiveCoverage coverage,
      ArchiveCoverage.Span span,
      RestoreTarget target,
      boolean stopsAtHole) {
    var wal = ExpectedWal.of(coverage, span, target, stopsAtHole);
    var route = new Route(span.backup(), coverage.data().timeline(), target, wal);
    var mayBeSkewed =
        target instanceof RestoreTarget.At
            && wal.hasPrimary()
            && span.hole().isEmpty()
            && !target.isAfter(wal.archivedAt().plus(SKEW));
    var refusal =
        wal.mayContain(target) || mayBeSkewed ? Optional.<Refused>empty() : wal.atEnd(target);
    return refusal.isPresent() ? refusal.get() : route;
  }
}
