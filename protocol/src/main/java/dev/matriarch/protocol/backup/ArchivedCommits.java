package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.response.ClusterReport;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;

/**
 * Warns an operator who overrides the election of commits that the WAL archive has, because no
 * promotion replays them.
 */
public final class ArchivedCommits {
  /** How long an emergency command waits for the repository. */
  public static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static final String MANUAL =
      "\"Keeping archived commits\" in docs/operation/disaster-recovery.md";

  private ArchivedCommits() {}

  /**
   * Empty if the archive has nothing that the promotion would give up.
   *
   * @param promotedAt empty if it is not known
   */
  public static Optional<String> warning(
      String member, Optional<Position> promotedAt, Position archiveEnd) {
    if (promotedAt.isEmpty()) {
      return Optional.of(doubt(member, "its WAL position is unknown"));
    }
    return promotedAt
        .filter(it -> it.compareTo(archiveEnd) < 0)
        .map(it ->
            "Warning: the WAL archive reaches %s on timeline %d, but %s would be promoted at %s on timeline %d, without the commits in between. To keep them, follow %s before it is promoted."
                .formatted(
                    archiveEnd.lsn(),
                    archiveEnd.timeline(),
                    member,
                    it.lsn(),
                    it.timeline(),
                    MANUAL));
  }

  /** The warning if the comparison has failed. */
  public static String doubt(String member, String reason) {
    return "Warning: could not compare %s with the WAL archive: %s. The archive may have later commits; see %s."
        .formatted(member, reason.replaceFirst("\\.$", ""), MANUAL);
  }

  /** Where a forced failover promotes its candidate, which first fetches WAL unless told not to. */
  public static Optional<Position> promotedAt(
      ClusterReport cluster, String candidate, boolean skipsFetch) {
    return cluster.members().stream()
        .filter(it -> it.name().equals(candidate) || !(skipsFetch || it.lagsOnPurpose()))
        .flatMap(it -> position(it).stream())
        .max(Comparator.naturalOrder());
  }

  private static Optional<Position> position(ClusterReport.Member member) {
    return member
        .lsn()
        .filter(it -> it.contains("/")) // not "unknown"
        .flatMap(lsn -> member.timeline().map(it -> new Position(it, Lsn.parse(lsn))));
  }
}
