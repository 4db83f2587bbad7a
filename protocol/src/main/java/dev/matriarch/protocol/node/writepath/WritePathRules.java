package dev.matriarch.protocol.node.writepath;

import dev.matriarch.protocol.candidate.Candidate;
import dev.matriarch.protocol.candidate.Ranking;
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
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Decides what a leader does when its primary cannot commit, rejects connections, or does not
 * restart after a crash.
 *
 * <p>The leader steps down only if another member can take over, because a primary that still
 * serves reads is better than none. Without a successor, a primary that is stuck in a shutdown is
 * restarted. A full disk is special, because the other members' disks are often full too: the
 * leader steps down only for a member with free space, and only after a minimum time as leader.
 */
public final class WritePathRules {
  /**
   * One crash is not enough: temporary files may have filled the disk, and a restart removes them.
   */
  private static final int CRASHES_OF_A_FULL_DISK = 2;

  private static final Duration SILENT_PRIMARY_AT_LEAST = Duration.ofSeconds(10);
  private static final Duration MAY_START_FOR = Duration.ofMinutes(5);

  /**
   * A failover would have finished in this time, while crash recovery can take arbitrarily long.
   */
  private static final Duration HAND_OVER_IS_FASTER = Duration.ofSeconds(3);

  /** Bytes. With a larger replay backlog, a promotion may take longer than crash recovery. */
  private static final long QUICKLY_REPLAYED = 32L << 20;

  private WritePathRules() {}

  /**
   * The input of {@link WritePathRules#judge}.
   *
   * @param timeout how long commits may fail before the leader acts; zero disables the check
   * @param paused the cluster is paused, so a server that the operator stops must stay down
   * @param leadsAtLeast the minimum time as leader before stepping down for a full disk
   * @param room whether the WAL disk has free space
   * @param crashes consecutive crashes or failed starts
   * @param down how long the crashed primary has been down
   * @param startTimeout the limit for {@code down}
   * @param ledFor how long this node has been the leader
   * @param successor the best failover candidate
   * @param successorWithSpace the best failover candidate with free disk space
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
      Optional<NodeId> successorWithSpace) {
    private boolean isFull() {
      return room == WalDiskState.FULL;
    }
  }

  /**
   * How long a crashed primary may take to restart before a failover.
   *
   * @param configured {@code primary_start_timeout}, if configured
   * @param synchronous whether a failover would keep all acknowledged commits
   * @param handsOverFaster the result of {@link #handsOverFaster}
   */
  public static Duration startTimeout(
      Optional<Duration> configured, boolean synchronous, boolean handsOverFaster) {
    return configured.orElse(
        !synchronous ? MAY_START_FOR : handsOverFaster ? Duration.ZERO : HAND_OVER_IS_FASTER);
  }

  /** The policy's time limits under {@code settings}. */
  public static HaView.TimeLimits timeLimits(
      DynamicSettings settings, Duration brokenStream, Duration promotionNeeds) {
    var start = startTimeout(settings.primaryStartTimeout(), false, false);
    return new HaView.TimeLimits(
        start.compareTo(SILENT_PRIMARY_AT_LEAST) > 0 ? start : SILENT_PRIMARY_AT_LEAST,
        brokenStream,
        Optional.of(settings.commitTimeout()).filter(it -> it.isPositive() && !settings.pause()),
        promotionNeeds);
  }

  /**
   * Whether a failover would restore service sooner than restarting the crashed primary. That
   * requires a successor with little WAL to replay, and enough synchronous standbys for its commits
   * without this node. A primary that is already starting or recovering gets its full timeout, and
   * so does one that had to wait for disk space.
   *
   * @param busy the running operation
   * @param room whether the WAL disk has free space
   * @param streamed the standbys that were streaming when the primary was last up
   * @param toReplay the successor's replay backlog in bytes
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
        && room != WalDiskState.FREED
        && left >= sync.copies()
        && toReplay <= QUICKLY_REPLAYED;
  }

  /** Decides whether the leader stays, restarts PostgreSQL or steps down. */
  public static WritePathVerdict judge(View view) {
    var watched = view.timeout().isPositive();
    if (watched && view.isFull() && view.crashes() >= CRASHES_OF_A_FULL_DISK) {
      return full(view, "PostgreSQL crashes, and the disk of its WAL is full");
    }
    if (watched && view.down().isPresent() && view.room() == WalDiskState.UNKNOWN) {
      return new WritePathVerdict.AwaitDiskCheck(
          "PostgreSQL has exited; checking the free space for WAL");
    }
    var tooLong = view.down().filter(it -> it.compareTo(view.startTimeout()) >= 0);
    if (tooLong.isPresent()) {
      return down(view);
    }
    if (!watched) {
      return new WritePathVerdict.Fine();
    }
    return switch (view.path()) {
      case WritePath.Unknown _, WritePath.Healthy _ -> new WritePathVerdict.Fine();
      case WritePath.Failing(_, var lasting, _) when lasting.compareTo(view.timeout()) < 0 ->
          new WritePathVerdict.Fine();
      case WritePath.Failing(var fault, _, var because) ->
          failing(view, fault, shown(view.timeout()), because);
    };
  }

  /**
   * The count of consecutive crashes after one more. On a full disk the count stays below the
   * limit, so that the leader still tries to start once space is freed.
   */
  public static int crashesAfter(int before, boolean fullDisk) {
    return fullDisk ? Math.min(before + 1, CRASHES_OF_A_FULL_DISK) : before + 1;
  }

  /**
   * Whether a failed operation counts toward the crashes after which a leader releases the lease.
   *
   * @param leads whether this node holds the lease
   * @param serverRuns whether the postmaster is still running; a long recovery is not a failure
   */
  public static boolean isCrash(Operation failed, boolean leads, boolean serverRuns) {
    return failed == Operation.START_PRIMARY
        || failed == Operation.PROMOTE
        // An elected leader must not retry forever.
        || (failed == Operation.FENCE && leads)
        || (failed == Operation.START_STANDBY && leads && !serverRuns);
  }

  private static WritePathVerdict failing(View view, Fault fault, String lasting, String because) {
    var problem = "no commit has succeeded for %s: %s".formatted(lasting, because);
    // A full disk also causes other errors: if a cache file cannot be written, logins fail with an
    // internal error.
    if (fault == Fault.BROKEN && view.isFull()) {
      return full(view, problem + ", and the disk of its WAL is full");
    }
    return switch (fault) {
      case FULL -> full(view, problem);
      case ENDING ->
          ending(view, "no connection was accepted for %s: %s".formatted(lasting, because));
      case SILENT, BROKEN, HANGING ->
          view.successor()
              .<WritePathVerdict>map(
                  it -> new WritePathVerdict.StepDown(it, problem, fault == Fault.HANGING))
              .orElseGet(() ->
                  new WritePathVerdict.RemainLeader(
                      problem + "; no failover candidate is available"));
    };
  }

  /** The verdict on a primary that has not restarted within its timeout. */
  private static WritePathVerdict down(View view) {
    var problem =
        view.startTimeout().isZero()
            ? "PostgreSQL is down"
            : "PostgreSQL has not come up again within " + shown(view.startTimeout());
    if (view.paused()) {
      return new WritePathVerdict.RemainLeader(
          problem + "; the cluster is paused, so the agent does not intervene");
    }
    if (view.isFull() && view.timeout().isPositive()) {
      return full(view, problem + ", and the disk of its WAL is full");
    }
    return view.successor()
        .<WritePathVerdict>map(it -> new WritePathVerdict.StepDown(it, problem, true))
        .orElseGet(() ->
            new WritePathVerdict.RemainLeader(problem + "; no failover candidate is available"));
  }

  /**
   * The verdict on a primary in a shutdown that open sessions block, while new ones are rejected.
   */
  private static WritePathVerdict ending(View view, String problem) {
    if (view.paused()) {
      return new WritePathVerdict.RemainLeader(
          problem + "; the cluster is paused, so the agent does not intervene");
    }
    return view.successor()
        .<WritePathVerdict>map(it -> new WritePathVerdict.StepDown(it, problem, false))
        .orElseGet(() ->
            new WritePathVerdict.Restart(
                problem + "; no failover candidate is available, so PostgreSQL is restarted"));
  }

  private static WritePathVerdict full(View view, String problem) {
    if (view.onDiskFull() == OnDiskFull.STAY) {
      return new WritePathVerdict.RemainLeader(
          problem + "; on_disk_full keeps this member as the leader. Free some disk space.");
    }
    if (view.successorWithSpace().isEmpty()) {
      return new WritePathVerdict.RemainLeader(
          problem + "; no failover candidate has more free space. Free some disk space.");
    }
    return view.ledFor().compareTo(view.leadsAtLeast()) < 0
        ? new WritePathVerdict.RemainLeader(
            problem
                + "; this member has been the leader for less than %s (disk_full_leads_at_least), so it does not step down yet. Free some disk space, or run `matriarch failover --candidate %s`."
                    .formatted(shown(view.leadsAtLeast()), view.successorWithSpace().get()))
        : new WritePathVerdict.StepDown(view.successorWithSpace().get(), problem, false);
  }

  private static String shown(Duration timeout) {
    return timeout.toMillis() % 1000 == 0
        ? "%d s".formatted(timeout.toSeconds())
        : "%d ms".formatted(timeout.toMillis());
  }

  /** The decision that the verdict requires, or empty if the ordinary rules apply. */
  public static Optional<Decision> leaving(HaView view) {
    return view.lease() instanceof LeaseView.Mine(_, _, var record)
            && view.goal().handover().isEmpty()
        ? switch (view.writePath()) {
          case WritePathVerdict.Fine() -> Optional.empty();
          case WritePathVerdict.AwaitDiskCheck(var because) ->
              Optional.of(new Decision.Stay(because));
          case WritePathVerdict.RemainLeader(var because) -> restarting(view, record, because);
          case WritePathVerdict.StepDown stepDown -> leaving(view, stepDown);
          case WritePathVerdict.Restart(var because) ->
              view.instance().runsAsPrimary()
                  ? Optional.of(new Decision.Stop(false, because))
                  : Optional.empty();
        }
        : Optional.empty();
  }

  private static Optional<Decision> leaving(HaView view, WritePathVerdict.StepDown stepDown) {
    return switch (view.instance()) {
      case Instance.Primary _, Instance.Unresponsive _, Instance.Starting _ ->
          view.instance().runsAsPrimary()
              ? Optional.of(new Decision.Stop(stepDown.immediate(), leavingText(stepDown)))
              : Optional.empty();
      case Instance.Stopped _, Instance.Killed _ ->
          Optional.of(
              new Decision.ReleaseLease(Optional.of(stepDown.successor()), stepDown.because()));
      case Instance.Unobserved _,
          Instance.Absent _,
          Instance.Empty _,
          Instance.Unusable _,
          Instance.Promoting _,
          Instance.Standby _ ->
          Optional.empty();
    };
  }

  /** Aborts a start that takes too long, so that another member can take over. */
  public static Optional<Decision> whileStarting(HaView view) {
    return view.writePath() instanceof WritePathVerdict.StepDown stepDown
            && view.goal().handover().isEmpty()
        ? Optional.of(new Decision.Stop(true, leavingText(stepDown)))
        : Optional.empty();
  }

  private static String leavingText(WritePathVerdict.StepDown stepDown) {
    return "%s; stepping down in favor of %s".formatted(stepDown.because(), stepDown.successor());
  }

  /** Restarts the primary in place: releasing the lease would only move it to another full disk. */
  private static Optional<Decision> restarting(HaView view, ClusterRecord record, String because) {
    return view.instance() instanceof Instance.Stopped(_, var timeline, var history)
            && history != Shutdown.STANDBY
            && timeline == record.timeline()
            && view.crashes() < HaView.CRASHES_MAX
        ? Optional.of(new Decision.StartPrimary(record.timeline(), because))
        : Optional.empty();
  }

  /** If the leader stays despite failing commits, makes that problem the reason of the decision. */
  public static Decision withCommitProblem(HaView view, Decision intended) {
    return intended instanceof Decision.Stay
            && view.lease() instanceof LeaseView.Mine
            && view.instance().runsAsPrimary()
            && view.writePath() instanceof WritePathVerdict.RemainLeader(var because)
        ? new Decision.Stay(because)
        : intended;
  }

  /**
   * The requirements for a successor.
   *
   * @param written the end of the leader's WAL, if known
   * @param streamed the standbys that were streaming when the primary was last up
   * @param confirmed their flushed positions at that time, as the primary saw them. With etcd their
   *     own reports are seconds old
   * @param sync the synchronous set; without one, {@code lagMaxBytes} applies
   * @param room whether the successor needs free disk space
   */
  public record Requirements(
      NodeId self,
      Optional<Lsn> written,
      Set<NodeId> streamed,
      Map<NodeId, Lsn> confirmed,
      Optional<SyncSet> sync,
      long lagMaxBytes,
      boolean room) {
    public Requirements {
      streamed = OrderedCopy.set(streamed);
      confirmed = OrderedCopy.map(confirmed);
    }

    private Optional<Lsn> heldBy(MemberStatus member) {
      return Stream.concat(
              member.newest().stream(), Stream.ofNullable(confirmed.get(member.node())))
          .max(Lsn::compareTo);
    }
  }

  /** The best failover candidate among the eligible standbys that were streaming. */
  public static Optional<NodeId> successor(
      Collection<MemberStatus> members, Requirements requirements, Ranking ranking) {
    return ranking.best(
        requirements.self(),
        members,
        it ->
            it.wouldServe()
                && mayHaveStreamed(it.status(), requirements)
                && (!requirements.room()
                    || it.status().ability().filter(Ability::roomForWal).isPresent())
                && holdsEnough(it.status(), requirements),
        Comparator.comparing(it -> requirements.heldBy(it).orElse(Lsn.ZERO)));
  }

  /**
   * A primary may crash before any standby was seen streaming. The synchronous set still has every
   * acknowledged commit, and the election finds the member that has them. A member that still
   * reports itself as primary is the lost predecessor.
   */
  private static boolean mayHaveStreamed(MemberStatus member, Requirements requirements) {
    return member.streams()
        || requirements.streamed().contains(member.node())
        || (requirements.streamed().isEmpty()
            && requirements.sync().isPresent()
            && !member.role().leads());
  }

  /**
   * Whether the previous leader can take the lease back from a member that cannot be promoted. Its
   * WAL position may still be unknown, because it has just been shut down.
   */
  public static boolean takesBack(MemberStatus predecessor) {
    var candidate = Candidate.of(predecessor);
    return predecessor.ability().isPresent()
        && candidate.isEligibleOnceMeasured()
        && candidate.faults().isEmpty();
  }

  private static boolean holdsEnough(MemberStatus member, Requirements requirements) {
    return requirements
        .sync()
        .map(member::isIn)
        .orElseGet(() ->
            requirements
                .written()
                .flatMap(end -> requirements.heldBy(member).map(held -> end.bytes() - held.bytes()))
                .filter(lag -> lag <= requirements.lagMaxBytes())
                .isPresent());
  }
}
