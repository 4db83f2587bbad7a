package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.etcd.key.SyncKey;
import dev.matriarch.protocol.etcd.state.Continuity;
import dev.matriarch.protocol.etcd.state.PeerAnswer;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.sync.SyncMode;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Decides whether this member has every acknowledged commit, in synchronous mode.
 *
 * <p>A commit is missing on at most {@code quorum} members of the synchronous set. A member whose
 * WAL reaches as far as that of {@code quorum + 1} of them, counting itself, therefore has all
 * commits. Positions are compared by timeline first: WAL of an older timeline beyond the fork was
 * never acknowledged, and the history key may not show that fork yet.
 *
 * <p>For example, the key lists the leader a and the standbys b and c, with {@code quorum} 1. After
 * a has died, c needs two positions that are not ahead of its own. If b is fenced at 100 and c has
 * 120, c has all commits. If b has 130, c yields or fetches from b.
 */
record Acknowledged(RaceView view, SyncKey sync) {

  /** Empty if the sync key names no leader, as in asynchronous mode. */
  static Optional<Acknowledged> of(RaceView view) {
    return view.memory()
        .keys()
        .sync()
        .value()
        .filter(it -> it.leader().isPresent())
        .map(it -> new Acknowledged(view, it));
  }

  /**
   * Why this member cannot be promoted, as far as that is clear without querying the others. In
   * priority mode, Patroni promotes only members of the set. Without Patroni, another member only
   * lets them go first.
   */
  Optional<String> obstacle() {
    var isOutsideSet = view.timing().mode() == SyncMode.PRIORITY && !isMember(view.self());
    var yields =
        view.mayHavePatroni(sync)
            || view.answers()
                .filter(it -> !enoughAnswered(it) || yieldsTo(members(it)))
                .isPresent();
    return isOutsideSet && yields
        ? Optional.of("this member was not a synchronous standby and may be missing commits")
        : Optional.empty();
  }

  boolean isMember(NodeId node) {
    return sync.members().contains(node);
  }

  /**
   * Whether this member defers to {@code node} if that has more WAL. It does not defer to the last
   * leader, whose additional WAL was never acknowledged.
   */
  boolean isRival(NodeId node) {
    return isMember(node) && !isLastLeader(node);
  }

  private boolean isLastLeader(NodeId node) {
    return sync.leader().equals(Optional.of(node));
  }

  /** Whether the answers prove that this member has every acknowledged commit. */
  boolean hasAllCommits(Map<NodeId, PeerAnswer> answers) {
    return isProven(answers, it -> it != Continuity.RECREATED);
  }

  /**
   * Whether the proof holds even if one member's data was restored by hand: it needs only data that
   * was seen to catch up, or has a vote to spare.
   */
  boolean toleratesRestore(Map<NodeId, PeerAnswer> answers) {
    return isProven(answers, it -> it == Continuity.CAUGHT_UP)
        || votes(answers, it -> it != Continuity.RECREATED) > sync.quorum() + 1;
  }

  private boolean isProven(Map<NodeId, PeerAnswer> answers, Predicate<Continuity> trusted) {
    return (wasLastPrimary() && trusted.test(view.continuity()))
        || votes(answers, trusted) > sync.quorum();
  }

  /**
   * The WAL that this member lacks for the proof, if enough members are fenced and none of those
   * that have more is about to be promoted itself.
   *
   * @param isRequested whether an operator has named this member, which then does not wait
   */
  Optional<ElectionOrders.Fetch> missingWal(Map<NodeId, PeerAnswer> answers, boolean isRequested) {
    var mine = reached();
    if (mine.isEmpty()) {
      return Optional.empty();
    }
    var fenced = members(answers);
    fenced
        .values()
        .removeIf(it ->
            !it.fenced() || it.position().isEmpty() || it.continuity() == Continuity.RECREATED);
    if (fenced.size() + ownVote() <= sync.quorum()) {
      return Optional.empty();
    }
    fenced.values().removeIf(it -> it.position().orElseThrow().compareTo(mine.get()) <= 0);
    return !isRequested && yieldsTo(fenced) ? Optional.empty() : FetchRules.fromBest(fenced);
  }

  private Map<NodeId, PeerAnswer> members(Map<NodeId, PeerAnswer> answers) {
    var members = new TreeMap<>(answers);
    members.keySet().removeIf(it -> it.equals(view.self()) || !isMember(it));
    return members;
  }

  private boolean yieldsTo(Map<NodeId, PeerAnswer> better) {
    var memory = view.memory();
    var since = memory.firstRaceAt().orElse(memory.leaseExpiry(view.timing().ttl()));
    return view.now().compareTo(since.plus(ElectionTiming.ETCD_HEAD_START)) < 0
        && better.values().stream().anyMatch(it -> it.tags().mayLead());
  }

  private Optional<Position> reached() {
    return FetchRules.reached(view.local());
  }

  /** Whether enough members have answered for a proof, although some may not be fenced yet. */
  boolean enoughAnswered(Map<NodeId, PeerAnswer> answers) {
    return answers.keySet().stream().filter(this::isMember).count() + ownVote() > sync.quorum();
  }

  /**
   * The last leader has all commits. A successor would have replaced its name in the sync key
   * before being promoted.
   */
  private boolean wasLastPrimary() {
    return isLastLeader(view.self())
        && view.local()
            .position()
            .filter(it -> it.timeline() == view.memory().timeline())
            .isPresent();
  }

  private long votes(Map<NodeId, PeerAnswer> answers, Predicate<Continuity> trusted) {
    return (trusted.test(view.continuity()) ? ownVote() : 0)
        + answers.entrySet().stream()
            .filter(it -> !it.getKey().equals(view.self()) && isMember(it.getKey()))
            .filter(it ->
                trusted.test(it.getValue().continuity()) && counts(it.getKey(), it.getValue()))
            .count();
  }

  private int ownVote() {
    return isMember(view.self()) ? 1 : 0;
  }

  /**
   * A Matriarch standby counts only once it is fenced. Otherwise it could confirm more commits to
   * an old primary that still runs without a lease. Patroni cannot fence, so its members count as
   * they are.
   */
  private boolean counts(NodeId node, PeerAnswer answer) {
    var mine = reached();
    var isPatroni =
        Optional.ofNullable(view.memory().keys().members().get(node))
            .filter(it -> !it.runsMatriarch())
            .isPresent();
    return (answer.fenced() || isPatroni)
        && mine.isPresent()
        && answer.position().filter(it -> it.compareTo(mine.get()) <= 0).isPresent();
  }
}
