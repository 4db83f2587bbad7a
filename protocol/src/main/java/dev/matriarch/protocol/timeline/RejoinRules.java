package dev.matriarch.protocol.timeline;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.StandbyCluster;
import java.util.Optional;

/** Chooses how a data directory becomes a standby of a server: as it is, rewound or cloned. */
public final class RejoinRules {
  /** The choice, with its reason. */
  public sealed interface Verdict {
    record Fit(String why) implements Verdict {}

    record Unfit(Rejoin rejoin, String why) implements Verdict {}

    /** Nothing is known against the local data, so it stays as it is for now. */
    record Wait(String why) implements Verdict {}

    /** The comparison has failed. */
    record Unknown(String why) implements Verdict {}
  }

  private RejoinRules() {}

  /**
   * Against a running server.
   *
   * @param isStandbyLeader that server is a standby itself, and may not have reached the fork.
   *     pg_rewind would then remove files that it does not have yet
   */
  public static Verdict against(
      Divergence.LocalWal local,
      Divergence.LeaderWal leader,
      boolean canRewind,
      boolean isStandbyLeader) {
    var mayBeBehind = isStandbyLeader && local.end().timeline() > leader.timeline();
    var back = canRewind && !mayBeBehind ? Rejoin.REWIND : Rejoin.CLONE;
    return switch (Divergence.judge(local, leader)) {
      case Divergence.Same() -> new Verdict.Fit("the local WAL is on the leader's timeline");
      case Divergence.Behind() ->
          new Verdict.Fit("the local WAL has not diverged from the leader's");
      case Divergence.Diverged(var why) ->
          new Verdict.Unfit(back, "the local WAL has diverged from the leader's: " + why);
      case Divergence.StoppedBeforeFork(var why) ->
          new Verdict.Unfit(
              Rejoin.CLONE,
              "this former primary was shut down before the fork, and cannot be rewound: " + why);
      case Divergence.Unknown(var why) -> new Verdict.Unknown(why);
    };
  }

  /**
   * Why the WAL is not compared at all. In a pause, an operator may have put another cluster's data
   * into the directory since it was observed, and timelines say nothing across clusters.
   */
  public static Optional<Verdict> ifReplaced(Optional<String> observedIdentifier, String found) {
    return observedIdentifier
        .filter(it -> !it.equals(found))
        .map(_ -> new Verdict.Unknown("the data directory has just been replaced"));
  }

  /** Why a standby leader does not compare its WAL with this server of the source yet. */
  public static Optional<Verdict> beforeSource(
      StandbyCluster source, Endpoint server, boolean isPrimary, int timeline, int ownTimeline) {
    if (!isPrimary && source.hosts().size() > 1) {
      return Optional.of(
          new Verdict.Wait("no primary is reachable at %s".formatted(source.addresses())));
    }
    // It may yet reach the local timeline, as during a swap of the two clusters.
    return !isPrimary && timeline < ownTimeline
        ? Optional.of(new Verdict.Wait("%s is a standby on an earlier timeline".formatted(server)))
        : Optional.empty();
  }

  /**
   * Against the archive of a source, which pg_rewind cannot read.
   *
   * @param newest the newest timeline whose history file was restored
   * @param hasBackup whether a command that restores a backup is configured
   */
  public static Verdict againstArchive(
      Optional<Divergence.LocalWal> local,
      Optional<Divergence.LeaderWal> newest,
      boolean hasBackup) {
    if (local.isPresent()
        && newest.filter(it -> it.timeline() > local.get().end().timeline()).isPresent()
        && Divergence.judge(local.get(), newest.get()) instanceof Divergence.Diverged(var why)) {
      var text = "the local WAL has diverged from the archive's: " + why;
      return hasBackup
          ? new Verdict.Unfit(Rejoin.CLONE, text)
          : new Verdict.Wait(
              text + ". Set standby_cluster.create_replica_methods to restore a backup");
    }
    return new Verdict.Fit("the local WAL matches the archive");
  }
}
