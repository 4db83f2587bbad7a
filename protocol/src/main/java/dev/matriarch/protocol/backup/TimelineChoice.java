package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.backup.RecoveryRules.Choice;
import dev.matriarch.protocol.backup.RecoveryRules.Refused;
import dev.matriarch.protocol.model.WalName;
import java.util.Optional;

/**
 * Chooses the timeline when the cluster's record, with its history, is lost.
 *
 * @param stanza with only the usable backups of the archive's data
 */
record TimelineChoice(Stanza stanza, WalArchive archive, RecoveryRequest request) {
  Choice choose() {
    var timelines = archive.timelines();
    if (request.timeline().isPresent()) {
      return timelines.contains(request.timeline().get())
          ? follow(request.timeline().get())
          : new Refused(
              "the archive has no WAL of timeline %d. Its timelines are %s."
                  .formatted(request.timeline().get(), timelines));
    }

    var served = timelines.reversed().stream().filter(this::hadServed).findFirst();
    if (served.isEmpty()) {
      return new Refused(
          "the archive has none of the WAL that the backups need. Check that the repository is"
              + " complete.");
    }

    int chosen = served.get();
    var unexplained = Optional.<Integer>empty();
    for (var next : timelines.tailSet(chosen, false)) {
      if (continues(next, chosen)) {
        chosen = next;
        unexplained = Optional.empty();
      } else if (mayHaveServed(next)) {
        unexplained = Optional.of(next);
      }
    }

    return unexplained.isEmpty()
        ? follow(chosen)
        : new Refused(
            "could not tell which timeline has the cluster's data: %s, or %s, which does not continue it. A restore or failover may have begun the latter, or a copy that wrote to this archive. Choose one with --timeline."
                .formatted(described(chosen), described(unexplained.get())));
  }

  /** Whether the cluster is known to have been on this timeline before the target. */
  private boolean hadServed(int timeline) {
    return stanza.backups().stream().anyMatch(it -> WalName.timeline(it.lastSegment()) == timeline)
        || archive.recordedStart(timeline).filter(request.target()::isAfter).isPresent();
  }

  private boolean mayHaveServed(int timeline) {
    return archive
        .recordedStart(timeline)
        .or(() -> archive.archivedAt(WalName.history(timeline)))
        .map(request.target()::isAfter)
        .orElse(true);
  }

  /**
   * As after a failover: following {@code next} loses nothing that is archived of {@code parent}.
   */
  private boolean continues(int next, int parent) {
    var lineage = archive.lineage(next);
    var end = lineage.number(archive.lastSegment(parent)) * lineage.segmentBytes();
    return lineage.history().forkOf(parent).isPresent()
        && lineage.history().ancestors().stream()
            .filter(it -> it.timeline() >= parent)
            .allMatch(it ->
                it.forkLsn().bytes() >= end
                    && !it.reason().matches("(before|after|at|reached) .*"));
  }

  private String described(int timeline) {
    return "%d (last archived at %s)"
        .formatted(timeline, archive.archivedAt(archive.lastSegment(timeline)).orElseThrow());
  }

  private Choice follow(int timeline) {
    var coverage =
        new ArchiveCoverage(stanza, archive, archive.lineage(timeline), timeline, Optional.empty());
    return coverage.goodBackups().isEmpty()
        ? new Refused(
            "stanza %s has no good backup from which timeline %d reaches %s, or files are missing from its archive. Choose another time, or one of %s with --timeline."
                .formatted(stanza.name(), timeline, request.target().text(), archive.timelines()))
        : RecoveryRules.choose(coverage, request);
  }
}
