package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.election.state.ElectionEffect.Verdict;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdKey;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.HistoryRows;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.key.MemberKey;
import dev.matriarch.protocol.etcd.state.EtcdCall;
import dev.matriarch.protocol.etcd.state.EtcdEffect;
import dev.matriarch.protocol.etcd.state.EtcdRequest;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.mode.Backend;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.Version;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Applies proposed changes of the cluster record to etcd, one at a time. Each write is conditional
 * on the revision that it was derived from, and a leader's write also on its leader key, so a
 * delayed write cannot overwrite a newer one.
 */
final class EtcdChangeRules {
  /** After this time a proposal is answered, and no longer retried. */
  private static final Duration PROPOSAL_TIMEOUT = Duration.ofSeconds(10);

  private static final String EARLIER_TERM = "the request belongs to an earlier leader term";

  private EtcdChangeRules() {}

  static void startDueCalls(EtcdTurn turn) {
    if (turn.requests.isEmpty() || turn.memory.isEmpty() || !turn.isDue(EtcdCall.CHANGE)) {
      return;
    }
    var request = turn.requests.getFirst();
    if (turn.reached(request.at().plus(PROPOSAL_TIMEOUT)) && !mustLearnOutcome(turn, request)) {
      end(
          turn,
          request.done() > 0
              ? chosen(turn, request.done())
              : unsure(request, "etcd is unavailable"));
      return;
    }
    if (request.done() > 0 || !turn.isUpToDate()) {
      return;
    }
    switch (request.change()) {
      case RecordChange.Configure configure -> configure(turn, request, configure);
      case RecordChange.Identify _,
          RecordChange.Forked _,
          RecordChange.Measured _,
          RecordChange.SetSyncSet _ -> {
        if (turn.role instanceof EtcdRole.Leading leading && leading.isLive(turn.now)) {
          asLeader(turn, request, leading.tenure());
        } else {
          end(turn, unsure(request, "this member is not the leader"));
        }
      }
      case RecordChange.Replace _, RecordChange.Upgrade _, RecordChange.Confirm _ ->
          end(turn, new Verdict.Refused(Request.ACCEPT_DATA.refusal(Backend.ETCD).orElseThrow()));
      case RecordChange.RemoveVoter _,
          RecordChange.SetMember _,
          RecordChange.AddVoter _,
          RecordChange.LeaveJointConsensus _ ->
          end(turn, new Verdict.Refused("the cluster uses etcd, so its members have no votes"));
    }
  }

  private static void configure(
      EtcdTurn turn, EtcdRequest request, RecordChange.Configure configure) {
    var key = turn.keys().orElseThrow().config();
    if (request.unsure() && key.value().equals(Optional.of(configure.config()))) {
      end(turn, chosen(turn, key.modified()));
      return;
    }
    if (turn.keys().flatMap(EtcdKeys::leader).filter(LeaderKey::isLeftMarker).isPresent()) {
      end(
          turn,
          unsure(
              request,
              "the cluster has left etcd, and its dynamic configuration is no longer stored"
                  + " there"));
      return;
    }
    var record = new EtcdRecord(turn.machine, turn.memory.orElseThrow()).vacant();
    if (record.filter(configure::isOutdated).isPresent()) {
      end(turn, unsure(request, "the dynamic configuration was changed concurrently"));
      return;
    }
    var needed = ResumePolicy.needs(turn.self(), turn.keys().orElseThrow(), configure);
    if (needed.isPresent() && !request.agentChecked()) {
      checkAgent(turn, needed.get());
      return;
    }
    var conditions = new ArrayList<EtcdWrite.Condition>();
    conditions.add(new EtcdWrite.Condition.Unmodified(EtcdKey.CONFIG, key.modified()));
    if (endsLeaseOfLeader(turn, configure)) {
      if (!(turn.role instanceof EtcdRole.Leading leading) || FailsafeRules.isActive(turn)) {
        // A leader keeps a request whose write may still be applied, because it has to allow for
        // that ttl in failsafe mode.
        if (!request.unsure() || turn.leaderLease() == 0) {
          end(
              turn,
              unsure(
                  request,
                  "with failsafe_mode, only the leader can shorten ttl while a member is"
                      + " unreachable or runs Patroni. Send the request to the leader while it can"
                      + " reach etcd."));
        }
        return;
      }
      conditions.addAll(turn.leaderConditions(leading.tenure()));
    }
    send(turn, conditions, List.of(new EtcdChange.Configure(configure.config())));
  }

  /** The key of a stopped agent remains for a whole lease, so the agent is called directly. */
  private static void checkAgent(EtcdTurn turn, NodeId member) {
    Optional.ofNullable(turn.keys().orElseThrow().members().get(member))
        .map(it -> new EtcdEffect.CheckAgent(member, it.status().apiUrl()))
        .ifPresentOrElse(
            it -> turn.call(EtcdCall.CHANGE, it), () -> agentChecked(turn, member, false));
  }

  static void agentChecked(EtcdTurn turn, NodeId member, boolean responded) {
    turn.calls.remove(EtcdCall.CHANGE);
    var request = turn.requests.getFirst();
    if (responded) {
      turn.requests.set(0, request.checkedAt(turn.now));
    } else {
      end(turn, unsure(request, ResumePolicy.refusal(member)));
    }
  }

  /**
   * Whether the change could cause a split brain in failsafe mode. A leader that cannot reach etcd
   * relies on the ttl that it knows, while Patroni would take over after the new, shorter one. An
   * absent member may run Patroni too.
   */
  private static boolean endsLeaseOfLeader(EtcdTurn turn, RecordChange.Configure configure) {
    var keys = turn.keys().orElseThrow();
    return configure.ttlMs() < turn.timing().ttl().toMillis()
        && FailsafeRules.isOn(keys)
        && keys.failsafe().value().orElse(Map.of()).keySet().stream()
            .map(it -> Optional.ofNullable(keys.members().get(it)))
            .anyMatch(it -> it.filter(MemberKey::runsMatriarch).isEmpty());
  }

  /** The ttl values of the pending proposals, which may take effect at any time. */
  static Stream<Duration> leases(EtcdTurn turn) {
    return turn.requests.stream()
        .flatMap(it ->
            it.change() instanceof RecordChange.Configure(_, var ttlMs, _)
                ? Stream.of(Duration.ofMillis(ttlMs))
                : Stream.empty());
  }

  private static void asLeader(EtcdTurn turn, EtcdRequest request, EtcdRole.Tenure tenure) {
    var keys = turn.keys().orElseThrow();
    var conditions = new ArrayList<>(turn.leaderConditions(tenure));
    switch (request.change()) {
      case RecordChange.Identify(var identifier, _)
          when keys.initialize().value().equals(Optional.of(identifier)) ->
          end(turn, chosen(turn, keys.initialize().modified()));
      case RecordChange.Identify(var identifier, _) -> {
        var changes = new ArrayList<EtcdChange>();
        changes.add(new EtcdChange.Initialize(identifier));
        conditions.add(
            new EtcdWrite.Condition.Unmodified(EtcdKey.INITIALIZE, keys.initialize().modified()));
        if (keys.config().modified() == 0) {
          conditions.add(new EtcdWrite.Condition.Unmodified(EtcdKey.CONFIG, 0));
          changes.add(new EtcdChange.Configure(turn.machine.bootstrap().config()));
        }
        send(turn, conditions, changes);
      }
      case RecordChange.Forked forked -> {
        conditions.add(
            new EtcdWrite.Condition.Unmodified(EtcdKey.HISTORY, keys.history().modified()));
        var before = keys.history().value().orElse(List.of());
        var rows = HistoryRows.with(before, forked, tenure.begun(), turn.self());
        if (rows.equals(before)) {
          end(turn, chosen(turn, keys.history().modified()));
        } else {
          send(turn, conditions, List.of(new EtcdChange.PutHistory(rows)));
        }
      }
      case RecordChange.Measured(_, var summary) -> {
        turn.memory = turn.memory.map(it -> it.with(tenure.timeline(), summary));
        end(turn, chosen(turn, keys.revision()));
      }
      case RecordChange.SetSyncSet(_, var by)
          when by.filter(it -> it.term() != tenure.created()).isPresent() ->
          end(turn, new Verdict.Refused(EARLIER_TERM));
      case RecordChange.SetSyncSet(var set, _) -> changeSyncSet(turn, request, conditions, set);
      case RecordChange.Configure _,
          RecordChange.RemoveVoter _,
          RecordChange.SetMember _,
          RecordChange.AddVoter _,
          RecordChange.LeaveJointConsensus _,
          RecordChange.Replace _,
          RecordChange.Upgrade _,
          RecordChange.Confirm _ ->
          throw new IllegalArgumentException("not the leader's: " + request.change());
    }
  }

  /**
   * A synchronous set is valid only under the lease in which it was proposed, because PostgreSQL
   * may have been restarted with other settings since.
   */
  private static void changeSyncSet(
      EtcdTurn turn,
      EtcdRequest request,
      List<EtcdWrite.Condition> conditions,
      Optional<SyncSet> set) {
    var before = turn.keys().orElseThrow().sync();
    var after = set.map(it -> SyncKeys.key(turn.self(), it));
    if (before.value().equals(after)) {
      end(turn, chosen(turn, before.modified()));
      return;
    }
    if (request.lease() != turn.leaderLease()) {
      end(turn, new Verdict.Refused(EARLIER_TERM));
      return;
    }
    conditions.add(new EtcdWrite.Condition.Unmodified(EtcdKey.SYNC, before.modified()));
    send(
        turn,
        conditions,
        List.of(
            after
                .<EtcdChange>map(EtcdChange.PutSync::new)
                .orElseGet(() -> new EtcdChange.Delete(EtcdKey.SYNC))));
  }

  /**
   * A write of the synchronous set with an unknown outcome does not time out. It may still be
   * applied, and the leader cannot plan the next change without knowing the current set.
   */
  private static boolean mustLearnOutcome(EtcdTurn turn, EtcdRequest request) {
    return request.change() instanceof RecordChange.SetSyncSet
        && request.unsure()
        && request.done() == 0
        && turn.role instanceof EtcdRole.Leading leading
        && leading.isLive(turn.now);
  }

  private static void send(
      EtcdTurn turn, List<EtcdWrite.Condition> conditions, List<EtcdChange> changes) {
    turn.write(EtcdCall.CHANGE, new EtcdWrite(conditions, changes));
  }

  static void written(EtcdTurn turn, EtcdWrite.Outcome outcome) {
    var request = turn.requests.getFirst();
    switch (outcome) {
      case EtcdWrite.Outcome.Done(var revision, _) -> {
        turn.requests.set(0, request.appliedAt(revision));
        turn.wrote(revision);
      }
      // The keys have changed, perhaps by an earlier attempt that timed out. The next read shows
      // it.
      case EtcdWrite.Outcome.Refused _ -> turn.retryLater(EtcdCall.CHANGE);
      case EtcdWrite.Outcome.Unknown _, EtcdWrite.Outcome.Full _ -> {
        turn.requests.set(0, request.withUnknownOutcome());
        turn.retryLater(EtcdCall.CHANGE);
      }
    }
    turn.readNow();
  }

  /** Answers a proposal only after a read has shown it, so that the proposer sees its own write. */
  static void read(EtcdTurn turn) {
    var revision = turn.keys().orElseThrow().revision();
    while (!turn.requests.isEmpty()
        && turn.requests.getFirst().done() > 0
        && turn.requests.getFirst().done() <= revision) {
      end(turn, chosen(turn, turn.requests.getFirst().done()));
    }
  }

  private static Verdict chosen(EtcdTurn turn, long revision) {
    return new Verdict.Chosen(new Version(EtcdRecord.ballot(revision, turn.self()), revision));
  }

  /** A refusal, unless an earlier attempt timed out and may have been applied. */
  private static Verdict unsure(EtcdRequest request, String why) {
    return request.unsure() ? new Verdict.Unknown(why) : new Verdict.Refused(why);
  }

  private static void end(EtcdTurn turn, Verdict verdict) {
    turn.decided(turn.requests.removeFirst().id(), verdict);
  }
}
