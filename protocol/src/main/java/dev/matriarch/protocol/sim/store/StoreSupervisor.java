package dev.matriarch.protocol.sim.store;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.GoalRules;
import dev.matriarch.protocol.node.GuardianRules;
import dev.matriarch.protocol.node.HaPolicy;
import dev.matriarch.protocol.node.HandsOffRules;
import dev.matriarch.protocol.node.WalFenceRules;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.node.state.WritePathVerdict;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.WalSource;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.sim.basis.Wal;
import dev.matriarch.protocol.sim.mark.StoreMark;
import dev.matriarch.protocol.sim.store.Server.Phase;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.store.key.FailoverKey;
import dev.matriarch.protocol.store.state.StoreInput;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Has PostgreSQL do what the shipped policy decides, and tells the machine what it does. */
final class StoreSupervisor {
  private static final Duration ASK_AGAIN = Duration.ofSeconds(1);
  private static final Duration REPORT_AGAIN = Duration.ofMillis(400);
  private static final HaView.Patience PATIENCE =
      new HaView.Patience(
          Duration.ofSeconds(10), Duration.ofSeconds(1), Optional.empty(), Duration.ofSeconds(1));
  private static final Endpoint ADDRESS = new Endpoint("localhost", 5432);

  private final StoreHost host;
  private final StoreWorld world;
  private final StoreAgent agent;
  private final Server server;
  private final StoreWorks works;
  private final StoreSync sync;
  private Optional<LocalPostgres> reported = Optional.empty();
  private Optional<NodeId> handover = Optional.empty();
  private Duration askedAt = Duration.ofDays(-1);
  private Duration toldAt = Duration.ofDays(-1);
  private Duration reportedAt = Duration.ZERO;
  private Decision last = new Decision.Stay("");
  private int toldFork;
  private long lastLineUs;
  private long lastReportUs;
  private boolean endedHere;

  StoreSupervisor(StoreHost host, StoreAgent agent) {
    this.host = host;
    this.agent = agent;
    world = host.world;
    server = host.server;
    works = new StoreWorks(host, agent);
    sync = new StoreSync(host, agent);
  }

  void look() {
    var lease = agent.view();
    report();
    guard(
        GuardianRules.order(
            lease,
            server.instance(),
            works.busy(),
            HandsOffRules.mayOutliveLease(lease, orders(), fence(), host.id, List.of()),
            Optional.empty(),
            host.now()));
    if (lease instanceof LeaseView.Mine mine) {
      hearWish();
      tellFork(mine.record());
      sync.look(mine);
    } else {
      handover = Optional.empty();
      works.leadsNoMore();
    }
    carryOut(HaPolicy.decide(view(lease)), lease);
  }

  // --- what is known
  // ------------------------------------------------------------------------------

  private HaView view(LeaseView lease) {
    var record = lease.known();
    var leader =
        lease instanceof LeaseView.Theirs(var id, _) ? status(id) : Optional.<MemberStatus>empty();
    var members = leader.map(it -> Map.of(it.node(), it)).orElse(Map.of());
    var addresses = leader.map(it -> Map.of(it.node(), ADDRESS)).orElse(Map.of());
    return new HaView(
        host.id,
        GoalRules.of(host.id, lease, orders(), members, addresses, false, handover),
        server.instance(),
        lease,
        fence(),
        orders(),
        seal(),
        server.upstream.map(it -> it.id),
        true,
        works.busy(),
        works.resting(),
        works.rejoin(lease),
        works.crashes(),
        false,
        record.flatMap(ClusterRecord::systemIdentifier).isEmpty(),
        Optional.empty(),
        Optional.empty(),
        successor(Optional.empty()),
        Optional.empty(),
        Optional.empty(),
        new WritePathVerdict.Fine(),
        PATIENCE,
        record.filter(ClusterRecord::isPaused).map(_ -> new HaView.Pause(true, endedHere)));
  }

  private HaView.Seal seal() {
    return server.fenced ? HaView.Seal.MEASURED : HaView.Seal.OPEN;
  }

  private ElectionOrders orders() {
    return agent
        .outlook()
        .map(it -> it.orders().forData(number(), it.incarnation()))
        .orElse(ElectionOrders.NONE);
  }

  private Optional<Long> number() {
    return server.wal.map(_ -> server.number);
  }

  private LocalPostgres.Replication replication() {
    var source =
        server.instance() instanceof Instance.Standby standby
            ? standby.source()
            : Optional.<WalSource>empty();
    var isPrimary = server.phase == Phase.PRIMARY;
    return new LocalPostgres.Replication(
        number(),
        orders()
            .fenceFor()
            .filter(
                _ -> isForeign() || WalFenceRules.isKept(server.instance(), seal(), works.busy())),
        source,
        source.isPresent(),
        isPrimary ? Set.of(server.setting.waitsFor()) : Set.of(),
        isPrimary ? sync.proven() : Optional.empty());
  }

  private HaView.GuardianDeadline fence() {
    return server.runs()
        ? host.guardian
            .left()
            .<HaView.GuardianDeadline>map(HaView.GuardianDeadline.In::new)
            .orElseGet(HaView.GuardianDeadline.Open::new)
        : new HaView.GuardianDeadline.None();
  }

  private Optional<MemberStatus> status(NodeId id) {
    if (agent.own().hasLeft()) {
      return world.host(id).filter(host::hears).map(Statuses::of);
    }
    return agent.state.memory().flatMap(it -> Optional.ofNullable(it.company().get(id)));
  }

  /** Somebody who streams, and is the one that is wanted, if any is. */
  private Optional<NodeId> successor(Optional<NodeId> wanted) {
    if (agent.outlook().filter(ElectionView::storeFull).isPresent()) {
      return Optional.empty();
    }
    return heard()
        .filter(it -> !it.node().equals(host.id) && it.streams())
        .map(MemberStatus::node)
        .filter(it -> wanted.isEmpty() || wanted.get().equals(it))
        .findFirst();
  }

  private Stream<MemberStatus> heard() {
    return agent.own().hasLeft()
        ? world.hosts().stream().filter(host::hears).map(Statuses::of)
        : agent.state.memory().stream().flatMap(it -> it.company().values().stream());
  }

  // --- what is told
  // -------------------------------------------------------------------------------

  private void report() {
    var foreign = isForeign();
    var local =
        new LocalPostgres(
            !foreign && works.busy().filter(Operation::remakesData).isEmpty(),
            Optional.of(server.wal.isPresent()),
            server.primaryOn(),
            server.position(),
            server.wal.map(Wal::systemIdentifier),
            1,
            world.setup.lagMaxBytes(),
            replication(),
            orders().guardFor().filter(_ -> server.primaryOn().isEmpty() || isBound()));
    var isNews = reported.filter(it -> isLike(it, local)).isEmpty();
    if (isNews || host.now().minus(reportedAt).compareTo(REPORT_AGAIN) >= 0) {
      reported = Optional.of(local);
      reportedAt = host.now();
      var status = Statuses.of(host);
      inOrder(() -> agent.handle(now -> new StoreInput.LocalChanged(now, local)));
      inOrder(() -> agent.handle(now -> new StoreInput.Announce(now, status)));
    }
  }

  private boolean isBound() {
    return fence() instanceof HaView.GuardianDeadline.In(var left) && left.isPositive();
  }

  /** But for how much WAL there is. */
  private static boolean isLike(LocalPostgres before, LocalPostgres local) {
    return before.able() == local.able()
        && before.hasData().equals(local.hasData())
        && before.primaryOn().equals(local.primaryOn())
        && before.replication().equals(local.replication())
        && before.position().isPresent() == local.position().isPresent()
        && before.systemIdentifier().equals(local.systemIdentifier())
        && before.guardedFor().equals(local.guardedFor());
  }

  private boolean isForeign() {
    var ours = agent.view().known().flatMap(ClusterRecord::systemIdentifier);
    var its = server.wal.map(Wal::systemIdentifier);
    return ours.isPresent() && its.isPresent() && !ours.equals(its);
  }

  /** One mailbox: what is told reaches the machine late, but in order. */
  private void inOrder(Runnable action) {
    var now = world.time.nowUs();
    lastReportUs = Math.max(lastReportUs + 1, now + world.dice.between(100, 5_000));
    agent.later(lastReportUs - now, action);
  }

  private void guard(GuardianRules.Order order) {
    switch (order) {
      case GuardianRules.Order.StopBefore(var until, _, _) ->
          line(() -> {
            if (server.runs()) {
              var isFirst = !host.guardian.armed();
              host.guardian.told(until);
              if (isFirst) {
                agent.lookSoon();
              }
            }
          });
      case GuardianRules.Order.LetRun() -> {
        if (host.guardian.armed()) {
          if (server.phase == Server.Phase.PRIMARY) {
            world.marks.reached(StoreMark.UNBOUND_IN_A_PAUSE);
            world.trace.note(host.id, () -> "may run without a lease: the cluster is paused");
          }
          line(host.guardian::disarmed);
        }
      }
      case GuardianRules.Order.Nothing() -> {
        if (server.phase == Server.Phase.PRIMARY && !host.guardian.armed()) {
          world.marks.reached(StoreMark.PRIMARY_WITHOUT_A_LEASE);
        }
      }
    }
  }

  /** Lines reach the guardian in order, but the agent may hang before it writes one. */
  private void line(Runnable written) {
    var now = world.time.nowUs();
    var late = world.hostile && world.dice.hits(world.setup.lateLines() / 10);
    var delay = late ? world.dice.between(1_000, 1_500_000) : world.dice.between(100, 2_000);
    lastLineUs = Math.max(lastLineUs + 1, now + delay);
    agent.later(lastLineUs - now, written);
  }

  /** Where the timeline has really begun; again, until the history has it. */
  private void tellFork(ClusterRecord record) {
    var isTold = record.timeline() == 1 || toldFork == record.timeline();
    if (!isTold && server.phase == Server.Phase.PRIMARY && isForkDue()) {
      var forks = server.wal.orElseThrow().history().ancestors();
      var rows = agent.state.memory().flatMap(it -> it.keys().history().value());
      var isKnown =
          agent.own().hasLeft()
              ? record.history().stream()
                  .anyMatch(it -> it.timeline() == record.timeline() && it.at().isPresent())
              : rows.filter(it -> it.getLast().timeline() + 1 >= record.timeline()).isPresent();
      if (isKnown) {
        toldFork = record.timeline();
      } else if (!forks.isEmpty()) {
        var way = new TreeMap<Integer, Lsn>();
        forks.forEach(it -> way.put(it.timeline(), it.forkLsn()));
        agent.propose(
            new RecordChange.Forked(
                record.timeline(), forks.getLast().forkLsn(), "2026-12-22T00:00Z", way));
      }
    }
  }

  private boolean isForkDue() {
    var is = host.now().minus(toldAt).compareTo(ASK_AGAIN) >= 0;
    toldAt = is ? host.now() : toldAt;
    return is;
  }

  private boolean mayAsk() {
    var may = host.now().minus(askedAt).compareTo(ASK_AGAIN) >= 0;
    askedAt = may ? host.now() : askedAt;
    return may;
  }

  private void hearWish() {
    var wish = agent.machine().wish(agent.state, host.now());
    if (wish.isPresent() && handover.isEmpty()) {
      handover = successor(wish.get().value().flatMap(FailoverKey::member));
      if (handover.isEmpty()) {
        world.marks.reached(StoreMark.WISH_REFUSED);
        agent.handle(now -> new StoreInput.WishEnded(now, wish.get().modified()));
      }
    }
  }

  // --- what is done
  // -------------------------------------------------------------------------------

  private void carryOut(Decision decision, LeaseView lease) {
    if (!(decision instanceof Decision.Stay) && !decision.equals(last)) {
      world.trace.note(host.id, decision::text);
    }
    last = decision;
    switch (decision) {
      case Decision.Stay _ -> {}
      case Decision.Initialise _ -> works.initialise();
      case Decision.Identify identify -> {
        if (mayAsk()) {
          agent.propose(identify.change());
        }
      }
      case Decision.StartPrimary(var timeline, _) ->
          works.startPrimary(
              timeline,
              sync.settingAtRestart(lease),
              lease instanceof LeaseView.Mine mine ? mine.until() : Duration.ZERO);
      case Decision.Promote(_, var timeline, _) -> works.promote(timeline, sync.setting(lease));
      case Decision.StartStandby(var upstream, _) -> works.startStandby(upstream);
      case Decision.Follow(var leader, _) -> server.follow(world.host(leader));
      case Decision.Stop(var immediate, _) -> {
        endedHere = true;
        works.stop(!immediate);
      }
      case Decision.RecoverCrash _ -> works.recoverCrash();
      case Decision.Judge(var leader, _) -> works.judge(leader);
      case Decision.Rewind(var leader, _) -> works.remake(Operation.REWIND, leader);
      case Decision.Clone(var leader, _, _) -> works.remake(Operation.CLONE, leader);
      case Decision.Resign _ -> agent.handle(StoreInput.Resign::new);
      case Decision.GiveUp(var successor, _) -> {
        var upTo = server.position();
        handover = Optional.empty();
        works.giveUp(() -> agent.handle(now -> new StoreInput.GiveUp(now, successor, upTo)));
      }
      case Decision.Fence _ -> works.fence();
      case Decision.Fetch(var fetch, _) -> works.fetch(fetch);
      case Decision.TakeIncarnation(var number, _) -> server.number = number;
      case Decision.Configure _ ->
          throw new IllegalStateException("nobody has ordered it: " + decision);
      case Decision.Restore _, Decision.CloneFromBackup _ ->
          throw new IllegalStateException("there is no backup: " + decision);
    }
  }
}
