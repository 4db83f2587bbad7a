package dev.matriarch.simulator.election;

import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.MajorityRecovery;

/**
 * The operator's remedy for {@code nofailover} after the faults. While there is no primary, the tag
 * is removed only from a member that no other can substitute for.
 */
record NofailoverTags(ElectionWorld world) {
  private static final long REVIEW_EVERY_US = 50_000;

  void review() {
    var hasPrimary =
        world.hosts().stream()
            .anyMatch(it -> it.lease().isPresent() && it.postgres.isManagedPrimary());
    for (var host : world.hosts()) {
      // The final checks fail more hosts, and need candidates for that.
      var isNeededLater =
          hasPrimary && !(host.id.equals(world.members().first()) && toleratesAnyLag());
      if (!host.fileTags.mayLead()
          && (isNeededLater || world.hosts().stream().noneMatch(it -> canSubstitute(it, host)))) {
        host.tag("nofailover", false);
      }
    }
    if (!hasPrimary) {
      world.time.after(REVIEW_EVERY_US, this::review);
    }
  }

  /**
   * Whether {@code other} has all WAL of {@code host}, can fetch it, or may win without it. A
   * bootstrap never discards WAL, and data that a restore has replaced cannot win.
   */
  private boolean canSubstitute(ElectionHost other, ElectionHost host) {
    if (!isCandidate(other)
        || host.postgres.wal.isEmpty()
        || other.postgres.generation != host.postgres.generation) {
      return false;
    }
    var own = host.postgres.wal.orElseThrow();
    var isSynchronous = world.referee.newestChosen().flatMap(ClusterRecord::sync).isPresent();

    var mayBeBehind = isIdentified() && (isSynchronous || toleratesAnyLag());
    return other
        .postgres
        .wal
        .filter(it -> own.isPrefixOf(it) || (mayBeBehind && it.isPrefixOf(own)))
        .isPresent();
  }

  /**
   * Until it knows the system identifier, an agent takes its data for possibly another cluster's. A
   * member that {@code recover-majority} has declared lost must first rejoin under a leader.
   */
  private boolean isCandidate(ElectionHost host) {
    var recoveries =
        MajorityRecovery.count(world.referee.newestChosen().map(ClusterRecord::term).orElse(0L));
    return host.fileTags.mayLead()
        && !host.postgres.foreign
        && !host.postgres.disowned
        && !world.referee.isRemoved(host)
        && host.disk
            .record()
            .filter(it -> !it.memberList().hasRemoved(host.id)) // it may have missed its return
            .filter(it -> MajorityRecovery.count(it.term()) >= recoveries)
            .filter(it -> !isIdentified() || it.systemIdentifier().isPresent())
            .isPresent();
  }

  private boolean toleratesAnyLag() {
    return world.setup.lagMaxBytes() >= 1_000_000;
  }

  private boolean isIdentified() {
    return world.referee.newestChosen().flatMap(ClusterRecord::systemIdentifier).isPresent();
  }
}
