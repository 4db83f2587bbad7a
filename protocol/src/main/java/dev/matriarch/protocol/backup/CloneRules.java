package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.settings.BackupSettings;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.text.ProgressText;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.util.Collection;
import java.util.Optional;
import java.util.stream.Gatherers;

/** Decides whether a new or rebuilt member gets its data from a backup, or from another member. */
public final class CloneRules {
  /** Replay uses one process, and is several times slower than a copy of as many bytes. */
  private static final int DATA_PER_WAL = 4;

  /** Replayed in seconds, so it is accepted behind the smallest backup. */
  private static final long WAL_MIN_BYTES = 256L << 20;

  /** What is tried first. A clone follows if the repository is of no use. */
  public sealed interface Method {
    /** A delta restore over the existing data. */
    record Overwrite() implements Method {}

    /** The existing data is moved aside, and a backup is restored. */
    record Restore() implements Method {}

    /**
     * The member's {@code create_replica_methods}.
     *
     * @param because present if the settings ask for a restore
     */
    record Copy(Optional<String> because) implements Method {}
  }

  /**
   * What a member knows without reading the repository.
   *
   * @param wasInVain the repository was tried or ruled out, and the member has not streamed since
   * @param hasScripts {@code create_replica_methods} names a command
   * @param repositoryError why the leader cannot use the repository
   * @param isAwaited see {@link #isAwaited}
   */
  public record View(
      DeltaRules.Data data,
      boolean wasInVain,
      boolean hasScripts,
      Optional<String> repositoryError,
      boolean isAwaited) {}

  private CloneRules() {}

  public static Method method(Decision.Clone clone, BackupSettings settings, View view) {
    if (DeltaRules.overwrites(clone, settings, view.data(), view.wasInVain())) {
      return new Method.Overwrite();
    }
    if (!settings.restoresReplicas()) {
      return new Method.Copy(Optional.empty());
    }
    var obstacle = obstacle(clone, view);
    return obstacle.isPresent() ? new Method.Copy(obstacle) : new Method.Restore();
  }

  private static Optional<String> obstacle(Decision.Clone clone, View view) {
    if (clone.method() == Decision.Clone.Method.FROM_LEADER) {
      return Optional.of("a copy of the leader was requested");
    }
    if (view.hasScripts()) {
      return Optional.of("create_replica_methods takes precedence");
    }
    if (view.isAwaited()) {
      return Optional.of("commits wait for this member, and the repository may be slower");
    }
    if (view.wasInVain()) {
      return Optional.of("the repository is not used again until the member has streamed");
    }
    return view.repositoryError().map("the leader cannot use the repository: "::concat);
  }

  /**
   * Whether commits wait until this member streams, because no other standby can confirm them.
   *
   * @param members the reachable ones, whose status of this member may be outdated
   */
  public static boolean isAwaited(
      NodeId self, Tags tags, boolean requiresStandby, Collection<MemberStatus> members) {
    return requiresStandby
        && tags.syncPriority() > 0
        && members.stream()
            .noneMatch(
                it -> !it.node().equals(self) && it.streams() && it.tags().syncPriority() > 0);
  }

  /** A {@code restore} keeps the system identifier, so earlier backups are still good ones. */
  public static Optional<String> superseded(Stanza.Backup backup, Optional<Generation> generation) {
    var timeline = WalName.timeline(backup.firstSegment());
    return generation
        .filter(it -> timeline <= it.lastTimeline())
        .map(_ ->
            "backup %s is from before the cluster's data was replaced"
                .formatted(backup.summary().label()));
  }

  /**
   * Why the leader cannot stream the WAL behind this backup. PostgreSQL sends the end of a timeline
   * from the next one's file, and a promotion within that same segment renames that file to {@code
   * .partial}. A clone begins after it.
   *
   * @param retained the WAL before this position comes from the archive, and is not streamed
   */
  public static Optional<String> unstreamable(
      Stanza.Backup backup, TimelineHistory history, Lsn retained, long segmentBytes) {
    var first = WalName.timeline(backup.firstSegment());
    return history.ancestors().stream()
        .filter(it -> it.timeline() >= first && it.forkLsn().compareTo(retained) >= 0)
        .gather(Gatherers.windowSliding(2))
        .filter(it ->
            it.size() == 2
                && it.getFirst().forkLsn().bytes() / segmentBytes
                    == it.getLast().forkLsn().bytes() / segmentBytes)
        .findFirst()
        .map(it ->
            "timeline %d began and ended in one WAL segment, so the leader cannot stream the WAL behind backup %s"
                .formatted(it.getLast().timeline(), backup.summary().label()));
  }

  /**
   * Why a clone is better than a restore of this backup into empty directories.
   *
   * @param walBytes from the start of the backup to the leader's position
   * @param freeBytes the room for the backup, if it has only one disk
   */
  public static Optional<String> drawback(
      Stanza.Backup backup, long walBytes, Optional<Long> freeBytes) {
    var named =
        "backup %s (%s)".formatted(backup.summary().label(), ProgressText.size(backup.bytes()));
    if (walBytes > Math.max(WAL_MIN_BYTES, backup.bytes() / DATA_PER_WAL)) {
      return Optional.of(
          "%s has %s of WAL behind it, whose replay would take longer than a clone"
              .formatted(named, ProgressText.size(walBytes)));
    }
    return freeBytes
        .filter(it -> it < backup.bytes())
        .map(it ->
            "%s does not fit into the %s that are free".formatted(named, ProgressText.size(it)));
  }
}
