package dev.matriarch.protocol.node.writepath;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.node.state.WritePathVerdict;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Instance.Shutdown;
import dev.matriarch.protocol.postgres.WalDiskState;
import dev.matriarch.protocol.postgres.WritePath;
import dev.matriarch.protocol.postgres.WritePath.Fault;
import dev.matriarch.protocol.postgres.WritePath.OnDiskFull;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.Hindrance;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.SuccessorRules;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What a leader does whose PostgreSQL answers and does not commit, lets nobody in who would, or
 * does not come up again after a crash.
 *
 * <p>It goes only where somebody is there who can take over: a primary that can still be read is
 * worth more than none. One that is shutting down anyway is then started again. A full disk is
 * special, because the others' are often as full: the leader goes only to somebody with room, and a
 * new leader keeps its place for a while.
 */
public final class WritePathRules {
  /** A first crash may have been what filled the disk with its temporary files. */
  private static final int CRASHES_OF_A_FULL_DISK = 2;

  private static final Duration SILENT_PRIMARY_AT_LEAST = Duration.ofSeconds(10);
  private static final Duration MAY_START_FOR = Duration.ofMinutes(5);

  /** By then a hand-over would have been done; nobody can tell how long recovery goes on. */
  private static final Duration HAND_OVER_IS_FASTER = Duration.ofSeconds(3);

  /** A standby that has more to replay is stopped by its fence, and begins further back. */
  private static final long REPLAYED_BY_A_FENCE = 32L << 20;

  private WritePathRules() {}

  /**
   * What is known.
   *
   * @param timeout after it a write path without any commit counts as sick; zero: never
   * @param paused an operator looks after PostgreSQL, and what he stops is to stop
   * @param leadsAtLeast so long it stays although its disk is full, counted from the begin of its
   *     leadership
   * @param room whether the disk of the WAL has any
   * @param crashes how often in a row PostgreSQL has ended by itself or could not be started
   * @param down for how long PostgreSQL has not been primary again since it ended, as long as it is
   *     this node's to be
   * @param startTimeout so long it may take
   * @param ledFor how long this node has led
   * @param successor who can take over
   * @param roomy who can, and has room
   */
  public record View(
      Duration timeout,
      boolean paused,
      OnDiskFull onDiskFull,
      Duration leadsAtLeast,
      WritePath path,
      WalDiskState room,
      int crashes,
      Optional<Duration> down,
      Duration startTimeout,
      Duration ledFor,
      Optional<NodeId> successor,
      Optional<NodeId> roomy) {
    private boolean isFull() {
      return room == WalDiskState.NONE;
    }
  }

  /**
   * How long a crashed primary may take to come up again before another one leads, if one can.
   *
   * @param said by whoever configured the cluster
   * @param synchronous nothing is lost if another member leads
   * @param handsOverFaster see there
   */
  public static Duration startTimeout(
      Optional<Duration> said, boolean synchronous, boolean handsOverFaster) {
    return said.orElse(
        !synchronous ? MAY_START_FOR : handsOverFaster ? Duration.ZERO : HAND_OVER_IS_FASTER);
  }

  /** The policy's time limits under {@code settings}. */
  public static HaView.Patience patience(
      DynamicSettings settings, Duration brokenStream, Duration promotionNeeds) {
    var start = startTimeout(settings.primaryStartTimeout(), false, false);
    return new HaView.Patience(
        start.compareTo(SILENT_PRIMARY_AT_LEAST) > 0 ? start : SILENT_PRIMARY_AT_LEAST,
        brokenStream,
        Optional.of(settings.commitTimeout()).filter(it -> it.isPositive() && !settings.pause()),
        promotionNeeds);
  }

  /**
   * Whether another member would serve sooner than a server that has ended, and has to be started:
   * a standby runs already, and its WAL ends where the new timeline begins. But its commits have to
   * find somebody to wait for without this node. A server that is being started is given its time,
   * and so is one that recovers by itself, and one that had to wait for room and was kept.
   *
   * @param busy what is being done with the server
   * @param room for its WAL
   * @param streamed who streamed when PostgreSQL was last up
   * @param toReplay bytes of WAL that the member has to replay that would take over
   */
  public static boolean handsOverFaster(
      Instance instance,
      Optional<Operation> busy,
      WalDiskState room,
      SyncSet sync,
      Set<NodeId> streamed,
      long toReplay) {
    var left = sync.members().stream().filter(it -> streamed.contains(it.node())).count();
    return busy.isEmpty()
        && instance instanceof Instance.Stopped
        && room != WalDiskState.AGAIN
        && left >= sync.copies()
        && toReplay <= REPLAYED_BY_A_FENCE;
  }

  /** The verdict on a leader. */
  public static WritePathVerdict judge(View view) {
    var watched = view.timeout().isPositive();
    if (watched && view.isFull() && view.crashes() >= CRASHES_OF_A_FULL_DISK) {
      return full(view, "PostgreSQL crashes, and the disk of its WAL is full");
    }
    if (watched && view.down().isPresent() && view.room() == WalDiskState.UNKNOWN) {
      return new WritePathVerdict.Look("PostgreSQL has exited; checking the free space for WAL");
    }
    var tooLong = view.down().filter(it -> it.compareTo(view.startTimeout()) >= 0);
    if (tooLong.isPresent()) {
      return down(view);
    }
    if (!watched) {
      return new WritePathVerdict.Fine();
    }
    return switch (view.path()) {
      case WritePath.Unknown _, WritePath.Well _ -> new WritePathVerdict.Fine();
      case WritePath.Failing(_, var lasting, _) when lasting.compareTo(view.timeout()) < 0 ->
          new WritePathVerdict.Fine();
      case WritePath.Failing(var fault, _, var because) ->
          failing(view, fault, shown(view.timeout()), because);
    };
  }

  /**
   * How many crashes in a row count once there is another one. Those of a full disk tell nothing
   * about this node once there is room: it shall try then, and not give up for them.
   */
  public static int crashesAfter(int before, boolean fullDisk) {
    return fullDisk ? Math.min(before + 1, CRASHES_OF_A_FULL_DISK) : before + 1;
  }

  /**
   * Whether a primary has crashed, or could not be made: after some of these a leader gives up.
   *
   * @param failed what did not succeed
   * @param leads whether this node was elected
   * @param serverRuns one that recovers for long has not failed
   */
  public static boolean isCrash(Operation failed, boolean leads, boolean serverRuns) {
    return failed == Operation.START_PRIMARY
        || failed == Operation.PROMOTE
        // An elected leader must not try for ever.
        || (failed == Operation.START_STANDBY && leads && !serverRuns);
  }

  private static WritePathVerdict failing(View view, Fault fault, String lasting, String because) {
    var sick = "no commit has succeeded for %s: %s".formatted(lasting, because);
    // What does not fit tells so in many ways: a file of a cache that cannot be written lets nobody
    // in, as an internal error.
    if (fault == Fault.BROKEN && view.isFull()) {
      return full(view, sick + ", and the disk of its WAL is full");
    }
    return switch (fault) {
      case FULL -> full(view, sick);
      case ENDING ->
          ending(view, "no connection was accepted for %s: %s".formatted(lasting, because));
      case SILENT, BROKEN, HANGING ->
          view.successor()
              .<WritePathVerdict>map(
                  it -> new WritePathVerdict.Leave(it, sick, fault == Fault.HANGING))
              .orElseGet(
                  () -> new WritePathVerdict.Endure(sick + "; no failover candidate is available"));
    };
  }

  /** Its recovery would go on for nobody knows how long, and somebody else is ready. */
  private static WritePathVerdict down(View view) {
    var sick =
        view.startTimeout().isZero()
            ? "PostgreSQL is down"
            : "PostgreSQL has not come up again within " + shown(view.startTimeout());
    if (view.paused()) {
      return new WritePathVerdict.Endure(
          sick + "; the cluster is paused, so the agent does not intervene");
    }
    if (view.isFull() && view.timeout().isPositive()) {
      return full(view, sick + ", and the disk of its WAL is full");
    }
    return view.successor()
        .<WritePathVerdict>map(it -> new WritePathVerdict.Leave(it, sick, true))
        .orElseGet(
            () -> new WritePathVerdict.Endure(sick + "; no failover candidate is available"));
  }

  /** Its clients keep it from ending, and nobody else is served meanwhile. */
  private static WritePathVerdict ending(View view, String sick) {
    if (view.paused()) {
      return new WritePathVerdict.Endure(
          sick + "; the cluster is paused, so the agent does not intervene");
    }
    return view.successor()
        .<WritePathVerdict>map(it -> new WritePathVerdict.Leave(it, sick, false))
        .orElseGet(() ->
            new WritePathVerdict.Restart(
                sick + "; no failover candidate is available, so PostgreSQL is restarted"));
  }

  private static WritePathVerdict full(View view, String sick) {
    if (view.onDiskFull() == OnDiskFull.STAY) {
      return new WritePathVerdict.Endure(
          sick + "; on_disk_full keeps this member as the leader. Free some disk space.");
    }
    if (view.roomy().isEmpty()) {
      return new WritePathVerdict.Endure(
          sick + "; no failover candidate has more free space. Free some disk space.");
    }
    return view.ledFor().compareTo(view.leadsAtLeast()) < 0
        ? new WritePathVerdict.Endure(
            sick
                + "; this member has been the leader for less than %s (disk_full_leads_at_least), so it does not step down yet. Free some disk space."
                    .formatted(shown(view.leadsAtLeast())))
        : new WritePathVerdict.Leave(view.roomy().get(), sick, false);
  }

  private static String shown(Duration timeout) {
    return timeout.toMillis() % 1000 == 0
        ? "%d s".formatted(timeout.toSeconds())
        : "%d ms".formatted(timeout.toMillis());
  }

  // --- in the agent's decisions -----------------------------------------------------------------

  /** What is decided on the way out; empty: nothing special. */
  public static Optional<Decision> leaving(HaView view) {
    return view.lease() instanceof LeaseView.Mine(_, _, var record)
            && view.goal().handover().isEmpty()
        ? switch (view.writePath()) {
          case WritePathVerdict.Fine() -> Optional.empty();
          case WritePathVerdict.Look(var because) -> Optional.of(new Decision.Stay(because));
          case WritePathVerdict.Endure(var because) -> restarting(view, record, because);
          case WritePathVerdict.Leave leave -> leaving(view, leave);
          case WritePathVerdict.Restart(var because) ->
              view.instance().runsAsPrimary()
                  ? Optional.of(new Decision.Stop(false, because))
                  : Optional.empty();
        }
        : Optional.empty();
  }

  private static Optional<Decision> leaving(HaView view, WritePathVerdict.Leave leave) {
    return switch (view.instance()) {
      case Instance.Primary _, Instance.Silent _, Instance.Starting _ ->
          view.instance().runsAsPrimary()
              ? Optional.of(new Decision.Stop(leave.atOnce(), leavingText(leave)))
              : Optional.empty();
      case Instance.Stopped _, Instance.Killed _ ->
          Optional.of(new Decision.GiveUp(Optional.of(leave.successor()), leave.because()));
      case Instance.Unseen _,
          Instance.Absent _,
          Instance.Empty _,
          Instance.Unusable _,
          Instance.Promoting _,
          Instance.Standby _ ->
          Optional.empty();
    };
  }

  /** A start that takes too long is broken off, so that another can lead. */
  public static Optional<Decision> whileStarting(HaView view) {
    return view.writePath() instanceof WritePathVerdict.Leave leave
            && view.goal().handover().isEmpty()
        ? Optional.of(new Decision.Stop(true, leavingText(leave)))
        : Optional.empty();
  }

  private static String leavingText(WritePathVerdict.Leave leave) {
    return "%s; stepping down in favor of %s".formatted(leave.because(), leave.successor());
  }

  /** Giving up after some crashes would only make the next full disk the primary's. */
  private static Optional<Decision> restarting(HaView view, ClusterRecord record, String because) {
    return view.instance() instanceof Instance.Stopped(_, var timeline, var history)
            && history != Shutdown.STANDBY
            && timeline == record.timeline()
            && view.crashes() < HaView.CRASHES_MAX
        ? Optional.of(new Decision.StartPrimary(record.timeline(), because))
        : Optional.empty();
  }

  /** Where the leader stays although it is sick the reason says so. */
  public static Decision enduring(HaView view, Decision wish) {
    return wish instanceof Decision.Stay
            && view.lease() instanceof LeaseView.Mine
            && view.instance().runsAsPrimary()
            && view.writePath() instanceof WritePathVerdict.Endure(var because)
        ? new Decision.Stay(because)
        : wish;
  }

  // --- who could take over ----------------------------------------------------------------------

  /**
   * What counts for a successor.
   *
   * @param written the end of the leader's WAL; empty: not known
   * @param streamed who streamed when PostgreSQL was last up
   * @param confirmed how much WAL standbys had flushed by then, as the primary saw it. With etcd
   *     their own reports are seconds old
   * @param sync the record's synchronous set: without it {@code lagMaxBytes} counts
   */
  public record Wanted(
      NodeId self,
      Optional<Lsn> written,
      Set<NodeId> streamed,
      Map<NodeId, Lsn> confirmed,
      Optional<SyncSet> sync,
      long lagMaxBytes,
      boolean room) {
    public Wanted {
      streamed = OrderedCopy.set(streamed);
      confirmed = OrderedCopy.map(confirmed);
    }

    private Optional<Lsn> heldBy(MemberStatus member) {
      return Stream.concat(
              member.newest().stream(), Stream.ofNullable(confirmed.get(member.node())))
          .max(Lsn::compareTo);
    }
  }

  /** The member that would take over best: it streams, may lead, and nothing hinders it. */
  public static Optional<NodeId> successor(Collection<MemberStatus> members, Wanted wanted) {
    return SuccessorRules.best(
        wanted.self(),
        members,
        it ->
            mayHaveStreamed(it, wanted)
                && it.inability().isEmpty()
                && (!wanted.room() || it.ability().filter(Ability::roomForWal).isPresent())
                && holdsEnough(it, wanted),
        Comparator.comparing(it -> wanted.heldBy(it).orElse(Lsn.ZERO)));
  }

  /**
   * A leader may crash before anybody was seen to stream from it. Its synchronous set holds all
   * that was acknowledged even then, and an election finds out who of them.
   */
  private static boolean mayHaveStreamed(MemberStatus member, Wanted wanted) {
    return member.streams()
        || wanted.streamed().contains(member.node())
        || (wanted.streamed().isEmpty() && wanted.sync().isPresent());
  }

  /**
   * Whether a member that led before gets the lease back from one that cannot be promoted. How much
   * it holds may not be known yet: it was shut down a moment ago.
   */
  public static boolean takesBack(MemberStatus predecessor) {
    var known = Set.of(Hindrance.UNKNOWN_POSITION);
    return predecessor.tags().mayLead()
        && predecessor
            .ability()
            .filter(it -> known.containsAll(it.hindrances()) && it.obstacle().isEmpty())
            .isPresent();
  }

  private static boolean holdsEnough(MemberStatus member, Wanted wanted) {
    return wanted
        .sync()
        .map(member::isIn)
        .orElseGet(() ->
            wanted
                .written()
                .flatMap(end -> wanted.heldBy(member).map(held -> end.bytes() - held.bytes()))
                .filter(lag -> lag <= wanted.lagMaxBytes())
                .isPresent());
  }
}
