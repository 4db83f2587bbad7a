package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.candidate.Bar;
import dev.matriarch.protocol.candidate.Candidate;
import dev.matriarch.protocol.candidate.Ranking;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.operator.request.SwitchoverRequest.Kind;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.status.Access;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.sync.SyncMode;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether a switchover is allowed, and chooses the successor. The check runs before the
 * checkpoint, and again right before PostgreSQL is stopped.
 *
 * <p>Safety does not depend on it, because the successor must win an ordinary election. It spares
 * clients an interruption that would only end with the old primary.
 */
public final class SwitchoverPolicy {

  /** What to do with a request. */
  public sealed interface Verdict {
    record HandOver(NodeId successor) implements Verdict {}

    /**
     * Only lag is in the way, and one observation can overstate it: a switch to a new WAL segment
     * adds up to a whole segment until the standby has confirmed it.
     *
     * @param refusal the answer if the successor does not catch up
     */
    record AwaitCatchUp(NodeId successor, OperatorAnswer refusal) implements Verdict {}

    record Refuse(OperatorAnswer answer) implements Verdict {}
  }

  /** Replaying this much takes seconds, in which the cluster accepts no writes. */
  private static final long REPLAY_MAX_BYTES = 256L << 20;

  private SwitchoverPolicy() {}

  /** Why the cluster's mode forbids the request, on any member. */
  public static Optional<String> modeRefusal(SwitchoverRequest request, ClusterRecord record) {
    if (request.candidate().filter(record::excludesAsLeader).isPresent()) {
      return Optional.of(Request.BEING_HANDED_BACK);
    }
    var named = request.kind() == Kind.FAILOVER ? Request.FAILOVER : Request.SWITCHOVER;
    var row = request.candidate().isPresent() ? named : Request.SWITCHOVER_TO_ANY;
    return row.refusal(Mode.of(record.config()));
  }

  /** Checks a request on the leader. */
  public static Verdict judge(SwitchoverRequest request, SwitchoverView view) {
    var verdict = check(request, view);
    return verdict instanceof Verdict.Refuse(var refusal)
            && check(request, view.withoutLagLimit()) instanceof Verdict.HandOver(var successor)
        ? new Verdict.AwaitCatchUp(successor, refusal)
        : verdict;
  }

  private static Verdict check(SwitchoverRequest request, SwitchoverView view) {
    if (request.leader().filter(it -> !it.equals(view.self())).isPresent()) {
      return new Verdict.Refuse(OperatorAnswer.noLeader());
    }
    if (!view.primary()) {
      return refuse(
          "%s is not possible: %s is not running as the primary. See `matriarch list`."
              .formatted(request.kind().noun(), view.self()));
    }
    if (request.candidate().equals(Optional.of(view.self()))) {
      return refuse("%s target and source are the same".formatted(request.kind().title()));
    }
    if (view.storeFailure().isPresent()) {
      return refuse(
          "%s is not possible: %s".formatted(request.kind().noun(), view.storeFailure().get()));
    }

    return request
        .candidate()
        .map(it -> named(request.kind(), it, view))
        .orElseGet(() -> best(request.kind(), request.site(), view));
  }

  /** Checks a manual failover on the candidate, while the cluster has no leader. */
  public static Optional<OperatorAnswer> obstacleToForce(NodeId candidate, Tags tags) {
    return tags.mayLead()
        ? Optional.empty()
        : Optional.of(OperatorAnswer.notPossible(noGood(Kind.FAILOVER, barred(candidate, tags))));
  }

  /** What it means to promote a member that reports {@code unarchived_wal_missing}. */
  public static String archiveWarning(String successor, String leader) {
    return "%1$s does not have all WAL that %2$s has not archived, so the WAL archive has a gap until %2$s or another standby has archived that WAL"
        .formatted(successor, leader);
  }

  private static Verdict named(Kind kind, NodeId candidate, SwitchoverView view) {
    var status = Optional.ofNullable(view.others().get(candidate));
    if (status.isEmpty()) {
      return refuse("candidate does not exists");
    }
    if (mustBeSynchronous(kind, view) && !view.isSynchronous(status.get())) {
      return refuse("candidate name does not match with sync_standby");
    }
    return objection(kind, status.get(), view)
        .map(it -> refuse(noGood(kind, it)))
        .orElseGet(() -> new Verdict.HandOver(candidate));
  }

  private static Verdict best(Kind kind, Optional<String> site, SwitchoverView view) {
    if (view.others().isEmpty()) {
      return refuse(kind.noun() + " is not possible: cluster does not have members except leader");
    }
    var onSite =
        view.others().values().stream()
            .filter(it -> site.isEmpty() || it.tags().site().equals(site))
            .toList();
    if (onSite.isEmpty()) {
      return refuse(
          kind.noun() + " is not possible: can not find members in site " + site.orElseThrow());
    }
    var synchronous = mustBeSynchronous(kind, view);
    var considered =
        onSite.stream()
            .filter(it -> it.postgres().isPresent())
            .filter(it -> !synchronous || view.isSynchronous(it))
            .toList();
    if (synchronous && considered.isEmpty()) {
      return refuse(kind.noun() + " is not possible: can not find sync_standby");
    }
    return Ranking.forSwitchover(view.sync())
        .best(
            view.self(),
            view.site(),
            considered,
            it -> objection(kind, it.status(), view).isEmpty(),
            Comparator.comparing(view::lagBytes, Comparator.reverseOrder()))
        .<Verdict>map(Verdict.HandOver::new)
        .orElseGet(() ->
            refuse(
                noGood(
                    kind,
                    considered.stream()
                        .flatMap(it -> objection(kind, it, view).or(() -> firstBar(it)).stream())
                        .findFirst()
                        .orElse("only witnesses are reachable"))));
  }

  /** Only the members of the synchronous set are guaranteed to have acknowledged commits. */
  private static boolean mustBeSynchronous(Kind kind, SwitchoverView view) {
    return kind == Kind.SWITCHOVER && view.mode() != SyncMode.OFF && view.sync().isPresent();
  }

  /**
   * A manual failover may lose logical slots, archiving or the virtual IP, may have to wait for
   * replay, and ignores the rehearsal.
   */
  private static Optional<String> objection(Kind kind, MemberStatus member, SwitchoverView view) {
    return inability(kind, member, view)
        .or(() ->
            kind == Kind.SWITCHOVER
                ? failedRehearsal(member, view)
                    .or(() -> lostSlots(member, view))
                    .or(() -> lostDuty(member, view))
                    .or(() -> replayBacklog(member, view))
                : Optional.empty());
  }

  /** An old result says nothing, because a standby repeats a failed rehearsal within seconds. */
  private static Optional<String> failedRehearsal(MemberStatus member, SwitchoverView view) {
    return member
        .rehearsal()
        .filter(it -> view.promotes() && it.recent())
        .flatMap(Rehearsal::promotionFailure)
        .map(it -> tryAnyway(member, "cannot be promoted: " + it));
  }

  /** What fails on the leader too is no reason to stay there. */
  private static Optional<String> lostDuty(MemberStatus member, SwitchoverView view) {
    return member.duties().failuresBeyond(view.duties()).stream()
        .findFirst()
        .map(it -> tryAnyway(member, it));
  }

  private static String tryAnyway(MemberStatus member, String fault) {
    return "%1$s %2$s; to promote it anyway, use `matriarch failover --candidate %1$s`"
        .formatted(member.node(), fault);
  }

  private static Optional<String> replayBacklog(MemberStatus member, SwitchoverView view) {
    return Optional.of(member.toReplay())
        .filter(it -> view.promotes() && it > Math.max(REPLAY_MAX_BYTES, view.lagMaxBytes()))
        .map(it ->
            "%s has %d MB of WAL to replay first; wait, or use `matriarch failover`"
                .formatted(member.node(), it >> 20));
  }

  private static Optional<String> lostSlots(MemberStatus member, SwitchoverView view) {
    var isPatroni = member.slots().isEmpty() && member.agentAddress().isEmpty();
    return view.logicalSlots().stream()
        .filter(it -> !isPatroni && !member.readySlots().contains(it))
        .findFirst()
        .map(it ->
            ("%1$s has no usable copy of the logical slot %2$s; %3$s, or give up"
                    + " the slot with `matriarch failover --candidate %1$s`")
                .formatted(member.node(), it, wayToCopy(member)));
  }

  /** Only the member knows what keeps it from taking a copy. */
  private static String wayToCopy(MemberStatus member) {
    if (member.slots().filter(it -> it.used().isEmpty()).isPresent()) {
      return "see `matriarch slots`, upgrade its agent if the slot is not listed in slots";
    }
    return member.conditions().orElse(List.of()).stream()
            .anyMatch(it -> it.has(ConditionCode.SLOT_FAILING))
        ? "resolve its warning in `matriarch list`"
        : "wait until `matriarch slots` shows the slot as ready";
  }

  /** Why a member would not become the leader, even if an operator names it. */
  private static Optional<String> inability(Kind kind, MemberStatus member, SwitchoverView view) {
    var node = member.node();
    var candidate = Candidate.of(member);
    var fault =
        candidate.bars().stream()
            .filter(it -> !(it instanceof Bar.OtherCollation))
            .findFirst()
            .map(it -> barred(node, it))
            .or(() -> candidate.outage().map(it -> cannotBePromoted(node, it)));
    if (fault.isPresent()) {
      return fault;
    }
    if (!member.streams() && !view.confirmed().containsKey(node)) {
      if (!Access.fails(member, view.self())) {
        return Optional.of("%s is not streaming from the leader".formatted(node));
      }
      // With etcd, this leader would win again before the successor has fetched the missing WAL.
      var canFetch =
          view.sync()
              .filter(it -> it.members().stream().noneMatch(Incarnation::isOfMember))
              .isPresent();
      if (kind == Kind.SWITCHOVER || !canFetch) {
        return Optional.of(
            "%1$s cannot connect to the leader's PostgreSQL; repair the network, or %2$srun `matriarch failover --candidate %1$s`"
                .formatted(
                    node,
                    canFetch
                        ? ""
                        : "give up the commits that it lacks: stop the leader's agent and, if no"
                            + " member takes over, "));
      }
    }
    var lag = view.lagBytes(member);
    return lag > view.lagMaxBytes()
        ? Optional.of(
            lag == Long.MAX_VALUE
                ? "the WAL position of %s is not known".formatted(node)
                : "%s lags by %d bytes, and maximum_lag_on_failover is %d"
                    .formatted(node, lag, view.lagMaxBytes()))
        : Optional.empty();
  }

  private static Optional<String> firstBar(MemberStatus member) {
    return Candidate.of(member).bars().stream().findFirst().map(it -> barred(member.node(), it));
  }

  private static String barred(NodeId member, Bar bar) {
    return switch (bar) {
      case Bar.Witness() -> "%s is a witness".formatted(member);
      case Bar.Tagged(var tags) -> barred(member, tags);
      case Bar.OtherCollation(var text) ->
          "%s: %s. Name it with --candidate".formatted(member, text);
      case Bar.Hindered _, Bar.Obstructed _ -> cannotBePromoted(member, bar.text());
    };
  }

  private static String cannotBePromoted(NodeId member, String why) {
    return "%s cannot be promoted: %s".formatted(member, why);
  }

  private static String barred(NodeId member, Tags tags) {
    return "%s must not be promoted%s"
        .formatted(
            member, tags.imposedBecause().map(": "::concat).orElse(", according to its tags"));
  }

  private static String noGood(Kind kind, String why) {
    return "%s is not possible: no good candidates have been found (%s)"
        .formatted(kind.noun(), why);
  }

  private static Verdict refuse(String text) {
    return new Verdict.Refuse(OperatorAnswer.notPossible(text));
  }
}
