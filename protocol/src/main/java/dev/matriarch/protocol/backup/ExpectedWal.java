package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.backup.RecoveryRules.Refused;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import java.time.Instant;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The unbroken WAL that a plan has found after its backup. It judges the plan and the result of the
 * replay by the same rule. A restore stores it.
 *
 * @param targetSegment the one in which the replay will probably end
 * @param archivedSecond when the last segment was archived, since the epoch
 * @param hole the segment after the last, if later WAL exists
 * @param forks where the history leaves each earlier timeline, whose later WAL is abandoned
 * @param hasLaterWal the cluster shows that it has written WAL after the last segment
 * @param hasPrimary one is writing this WAL, so the archive can lack commits that still exist
 * @param stopsAtHole the operator accepts the loss of all WAL after a missing or invalid segment
 */
public record ExpectedWal(
    String firstSegment,
    String targetSegment,
    String lastSegment,
    long segmentBytes,
    long archivedSecond,
    Optional<String> hole,
    SortedMap<Integer, Lsn> forks,
    boolean hasLaterWal,
    boolean hasPrimary,
    boolean stopsAtHole) {

  static ExpectedWal of(
      ArchiveCoverage coverage,
      ArchiveCoverage.Span span,
      RestoreTarget target,
      boolean stopsAtHole) {
    var data = coverage.data();
    var last = data.segment(span.end() - 1);
    Function<String, Instant> archivedAt =
        it -> coverage.archive().archivedAt(it).orElse(Instant.EPOCH);
    Predicate<String> endsAfterTarget =
        it ->
            target instanceof RestoreTarget.Position(var lsn)
                ? (data.number(it) + 1) * data.segmentBytes() > lsn.bytes()
                : !target.isAfter(archivedAt.apply(it).plusSeconds(1));
    return new ExpectedWal(
        span.backup().firstSegment(),
        coverage.segments(span).takeWhile(endsAfterTarget).reduce(last, (_, earlier) -> earlier),
        last,
        data.segmentBytes(),
        archivedAt.apply(last).getEpochSecond(),
        span.hole(),
        data.forksFrom(span.backup().firstSegment()),
        span.end() < coverage.writtenEnd(),
        coverage.firstUnarchived().isPresent(),
        stopsAtHole);
  }

  public Instant archivedAt() {
    return Instant.ofEpochSecond(archivedSecond);
  }

  /** False if the target certainly lies after this WAL. The time of a file is rounded down. */
  public boolean mayContain(RestoreTarget target) {
    return target instanceof RestoreTarget.Position(var lsn)
        ? lsn.compareTo(end()) <= 0
        : !target.isAfter(archivedAt().plusSeconds(1));
  }

  /**
   * Judges a replay that has found no record after its target.
   *
   * @param requested the last segment that PostgreSQL has asked for. It asks for the next one only
   *     if all earlier WAL is valid
   */
  public Optional<Refused> shortfall(RestoreTarget target, String requested) {
    if (start(requested) >= end().bytes()) {
      return atEnd(target);
    }
    return lost(
        "the replay ended early, because WAL segment %s is missing or damaged, so later commits cannot be recovered."
            .formatted(requested));
  }

  /** How much of the replay is done at the start of a segment, from 0 to 1. */
  public double fraction(String segment) {
    var first = start(firstSegment);
    var total = start(targetSegment) + segmentBytes - first;
    return Math.clamp((double) (start(segment) - first) / total, 0, 1);
  }

  /** PostgreSQL recognizes a target only by a later record. Without one, the end is the target. */
  Optional<Refused> atEnd(RestoreTarget target) {
    if (hole.isPresent()) {
      return lost(
          "the WAL archive has a hole: %s is missing, so commits after about %s cannot be recovered."
              .formatted(hole.get(), archivedAt()));
    }
    // A restore has the primary commit first, so that commit has not been archived.
    if (target instanceof RestoreTarget.At && hasPrimary) {
      return Optional.of(
          new Refused(
              "the WAL archive ends before %s, because the leader has not archived its later WAL. See `matriarch list`, or choose an earlier target, or latest."
                  .formatted(target.text())));
    }
    // The time of an upload says nothing about the commits that were still waiting for theirs.
    if (target instanceof RestoreTarget.At && hasLaterWal) {
      return Optional.of(
          new Refused(
              "the WAL archive ends before %s, and the cluster has written WAL after %s that is not archived. A member may still have those commits; see `matriarch list`. To give them up, choose an earlier target, or latest."
                  .formatted(target.text(), lastSegment)));
    }
    if (target instanceof RestoreTarget.Latest || mayContain(target)) {
      return Optional.empty();
    }
    return Optional.of(
        new Refused(
            "the WAL archive ends at %s, before %s. Choose an earlier target, or latest."
                .formatted(
                    target instanceof RestoreTarget.At ? archivedAt() : end(), target.text())));
  }

  private Optional<Refused> lost(String reason) {
    return stopsAtHole ? Optional.empty() : Optional.of(new Refused(reason, true));
  }

  private Lsn end() {
    return new Lsn(start(lastSegment) + segmentBytes);
  }

  private long start(String segment) {
    return WalName.start(segment, segmentBytes);
  }
}
