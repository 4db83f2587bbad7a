package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Chooses the backup and the timeline when the cluster's record, with its history, is lost. */
public record RecoveryRules(Stanza stanza, WalArchive archive, RecoveryRequest request) {

  /** The result of the choice. */
  public sealed interface Choice {}

  /**
   * What to restore and replay.
   *
   * @param lastSegment the last one that a recovery can read
   * @param archivedAt when that segment was archived
   * @param hole the segment after it, if the archive has later ones
   */
  public record Route(
      Stanza.Backup backup,
      int timeline,
      String lastSegment,
      Instant archivedAt,
      Optional<String> hole)
      implements Choice {}

  /** The reason says what to do. */
  public record Refused(String reason) implements Choice {}

  /**
   * Chooses for a stanza in one repository.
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
      return new Refused(BackupRules.noneReaches(stanza, request.target()));
    }

    var database = usable.getLast().database();
    var backups = usable.stream().filter(it -> it.database().equals(database)).toList();
    var choice =
        new RecoveryRules(
                new Stanza(stanza.name(), List.of(database), backups, List.of()),
                archives.apply(database),
                request)
            .choose();

    var current = stanza.databases().getLast();
    return choice instanceof Route route
            && request.target() instanceof RestoreTarget.Latest
            && !database.equals(current)
        ? new Refused(
            "stanza %s was upgraded to other data (PostgreSQL %s), of which it has no good backup. To recover the data from before that, add: --to %s"
                .formatted(stanza.name(), current.major(), route.archivedAt()))
        : choice;
  }

  private Choice choose() {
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
    var lineage = archive.lineage(timeline);
    var last = lineage.number(archive.lastSegment(timeline));
    var newestFirst =
        stanza.backups().reversed().stream()
            .filter(it -> lineage.contains(it.lastSegment()))
            .toList();

    for (var backup : newestFirst) {
      var next = lineage.number(backup.firstSegment());
      while (next <= last && archive.archivedAt(lineage.segment(next)).isPresent()) {
        next++;
      }
      if (next > lineage.number(backup.lastSegment())) {
        var reached = lineage.segment(next - 1);
        return checked(
            new Route(
                backup,
                timeline,
                reached,
                archive.archivedAt(reached).orElseThrow(),
                next <= last ? Optional.of(lineage.segment(next)) : Optional.empty()));
      }
    }

    return new Refused(
        "stanza %s has no good backup from which timeline %d reaches %s, or files are missing from its archive. Choose another time, or one of %s with --timeline."
            .formatted(stanza.name(), timeline, request.target().text(), archive.timelines()));
  }

  private Choice checked(Route route) {
    if (!request.target().isAfter(route.archivedAt().plusSeconds(1))) {
      return route;
    }
    if (route.hole().isPresent()) {
      return request.stopsAtHole()
          ? route
          : new Refused(
              "the WAL archive has a hole: %s is missing, so commits after about %s cannot be recovered. To accept their loss, add --stop-at-hole."
                  .formatted(route.hole().get(), route.archivedAt()));
    }
    return request.target() instanceof RestoreTarget.Latest
        ? route
        : new Refused(
            "the WAL of timeline %d ends at %s, before %s. Choose an earlier time, or omit --to for the latest data."
                .formatted(route.timeline(), route.archivedAt(), request.target().text()));
  }
}
