package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.leadership.LeadershipRef;
import dev.matriarch.actors.leadership.LeadershipRequest;
import dev.matriarch.actors.server.StatusPublisher;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.file.IncarnationFile;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.formation.FormationView;
import dev.matriarch.protocol.lifecycle.state.LocalMember;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.operator.request.ScheduledRestart;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.failover.Failover;
import dev.matriarch.protocol.status.failover.FailoverPhase;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** A supervisor with a real PostgreSQL; the test plays its election. */
public final class TestAgent {
  private static final Duration LONG = Duration.ofMinutes(10);

  /** The test shows a view after it has received the requests that matter to it. */
  private static final int EVERY_RELEASE = Integer.MAX_VALUE;

  final TestHost host;
  final TestProbe<LeadershipRequest> election;
  public final ActorRef<Supervisor.Command> supervisor;
  public final Latest<Optional<NodeView>> view = new Latest<>(Optional.empty());
  final Latest<Optional<ScheduledRestart>> scheduled = new Latest<>(Optional.empty());

  public TestAgent(ActorTestKit kit, TestHost host, Hub hub) {
    this.host = host;
    election = kit.createTestProbe();
    var publisher =
        new StatusPublisher(
            () -> host.agent,
            "test",
            () -> new FormationView.ActorSystemInstance("life", Set.of()),
            new Members.Ref(hub.ref),
            new Latest<>(new TreeMap<>()),
            new Latest<>(Optional.empty()),
            view,
            scheduled,
            new Problems(),
            _ -> {});
    var node =
        Supervisor.MACHINE.started(
            new LocalMember(
                host.name(),
                false,
                host.agent.cluster().members().keySet(),
                host.agent.bootstrap().dcs(),
                false));
    supervisor =
        kit.spawn(
            Supervisor.create(
                node,
                Optional.of(host.postgres),
                hub.exchangeWal(kit, host)::of,
                new LeadershipRef<>(election.ref(), it -> it),
                publisher));
    hub.supervisors.add(supervisor);
  }

  /** Delivers every member's status to all supervisors immediately. */
  public static final class Hub {
    final List<ActorRef<Supervisor.Command>> supervisors = new CopyOnWriteArrayList<>();
    public final ActorRef<Members.Command> ref;
    private final Map<NodeId, ActorRef<WalExchange.Command>> exchanges = new ConcurrentHashMap<>();

    /** Every PostgreSQL state that any member has published. */
    final Set<PgState> states = ConcurrentHashMap.newKeySet();

    public Hub(ActorTestKit kit) {
      ref = kit.spawn(passOn(new TreeMap<>()));
    }

    public WalExchange exchangeWal(ActorTestKit kit, TestHost host) {
      var exchange = new WalExchange(host.name(), it -> Optional.ofNullable(exchanges.get(it)));
      exchanges.put(host.name(), kit.spawn(exchange.behavior(host.postgres.keptWal().bytes())));
      return exchange;
    }

    private Behavior<Members.Command> passOn(SortedMap<NodeId, MemberStatus> known) {
      return Behaviors.receiveMessage(command -> {
        if (!(command instanceof Members.Publish(var status))) {
          return Behaviors.same();
        }
        states.add(status.state());
        var all = new TreeMap<>(known);
        all.put(status.node(), status);
        supervisors.forEach(it -> it.tell(new Supervisor.MembersChanged(new Members.Heard(all))));
        return passOn(all);
      });
    }
  }

  public void leads(ClusterRecord record) {
    leads(record, LONG);
  }

  /** A lease of that length from now. */
  void leads(ClusterRecord record, Duration lease) {
    leads(record, lease, Set.of());
  }

  /** Leads, with heartbeats answered by the members in {@code reachableVoters}. */
  public void leads(ClusterRecord record, Set<NodeId> reachableVoters) {
    leads(record, LONG, reachableVoters);
  }

  private void leads(ClusterRecord record, Duration lease, Set<NodeId> reachableVoters) {
    var until = Duration.ofNanos(HostClock.bootNanos()).plus(lease);
    var ballot = new Ballot(record.term(), host.name(), new StoreId("test"));
    hears(new LeaseView.Mine(ballot, until, record), ElectionOrders.NONE, reachableVoters);
  }

  /** The election has made this node the leader of {@code record}, after {@code from}. */
  void wins(ClusterRecord record, NodeId from) {
    supervisor.tell(
        new Supervisor.Won(
            new Failover(
                record.term(),
                record.timeline(),
                Optional.of(from),
                host.name(),
                false,
                "the test says so",
                1,
                new TreeMap<>(Map.of(FailoverPhase.CHOSEN, Duration.ofMillis(1))),
                Duration.ofNanos(HostClock.bootNanos()),
                Failover.State.PROMOTING)));
  }

  public void hears(LeaseView lease) {
    hears(lease, ElectionOrders.NONE, Set.of());
  }

  /** Orders a fence for {@code ballot}, and returns the position that the agent votes with. */
  public Position votes(Ballot ballot, ClusterRecord known) {
    var orders = new ElectionOrders(Optional.of(ballot), Optional.empty(), Optional.empty());
    hears(new LeaseView.Vacant(Optional.of(known)), orders, Set.of());
    return toldLocal(
            "the fenced position",
            it ->
                it.replication().fencedFor().equals(orders.fenceFor()) && it.position().isPresent())
        .position()
        .orElseThrow();
  }

  /** Orders a fetch behind the fence, and waits until the agent reports exactly its end. */
  public void fetches(Ballot ballot, ClusterRecord known, ElectionOrders.Fetch fetch) {
    var orders = new ElectionOrders(Optional.of(ballot), Optional.of(fetch), Optional.empty());
    hears(new LeaseView.Vacant(Optional.of(known)), orders, Set.of());
    toldLocal(
        "the fetched position",
        it ->
            it.replication().fencedFor().equals(orders.fenceFor())
                && it.position().equals(Optional.of(fetch.upTo())));
  }

  private void hears(LeaseView lease, ElectionOrders orders, Set<NodeId> reachableVoters) {
    supervisor.tell(
        new Supervisor.Leadership(
            new ElectionView(
                lease,
                orders,
                Optional.of(IncarnationFile.NONE),
                reachableVoters,
                false,
                false,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                false,
                Optional.empty(),
                Duration.ZERO,
                Optional.empty(),
                Map.of(),
                EVERY_RELEASE,
                Optional.empty())));
  }

  public ClusterRecord record(int term, NodeId leader, int timeline, Optional<String> identifier) {
    return new ClusterRecord(
        term,
        Optional.of(leader),
        Optional.of(leader),
        timeline,
        VoterSet.withUnknownStores(host.agent.cluster().members().keySet()),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        5_000,
        identifier,
        host.agent.bootstrap().dcs());
  }

  /** Waits for the next message to the election for which {@code wanted} returns a value. */
  public <T> T told(String what, Function<LeadershipRequest, Optional<T>> wanted) {
    var last =
        election
            .fishForMessage(
                TestHost.PATIENCE,
                what,
                it ->
                    wanted.apply(it).isPresent()
                        ? FishingOutcomes.complete()
                        : FishingOutcomes.continueAndIgnore())
            .getLast();
    return wanted.apply(last).orElseThrow();
  }

  /** Waits until this agent proposes the system identifier of a new cluster. */
  public String systemIdentifier() {
    return told(
        "the system identifier",
        it ->
            it instanceof LeadershipRequest.Change(RecordChange.Identify(var id, _), _)
                ? Optional.of(id)
                : Optional.empty());
  }

  /** Discards the messages sent to the election so far. */
  public void forgetTold() {
    var mark =
        new LeadershipRequest.GiveUp(
            Optional.of(new NodeId("mark")),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    election.ref().tell(mark);
    told("the mark", it -> it.equals(mark) ? Optional.of(it) : Optional.empty());
  }

  /** As {@link #forgetTold()}, and asserts that none was of this type. */
  public void forgetTold(Class<? extends LeadershipRequest> never) {
    var mark =
        new LeadershipRequest.GiveUp(
            Optional.of(new NodeId("mark")),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    election.ref().tell(mark);
    var said =
        told(
            "the mark",
            it -> it.equals(mark) || never.isInstance(it) ? Optional.of(it) : Optional.empty());
    assertThat(said).isEqualTo(mark);
  }

  LocalPostgres toldLocal(String what, Function<LocalPostgres, Boolean> wanted) {
    return told(
        what,
        it ->
            it instanceof LeadershipRequest.Report(var local) && wanted.apply(local)
                ? Optional.of(local)
                : Optional.empty());
  }

  public NodeView view() {
    return view.get().orElseThrow();
  }

  public void decides(String text) throws Exception {
    TestHost.eventually(
        host.name() + " decides: " + text,
        () -> view.get().filter(it -> it.decision().contains(text)).isPresent());
  }

  public void isReady() throws Exception {
    TestHost.eventually(
        host.name() + " is ready", () -> view.get().filter(it -> it.self().ready()).isPresent());
  }

  void streams() throws Exception {
    TestHost.eventually(
        host.name() + " streams",
        () ->
            view.get()
                .filter(it -> it.self().replicationState().equals(Optional.of("streaming")))
                .isPresent());
    assertThat(host.query("SELECT pg_is_in_recovery()")).isEqualTo("t");
  }
}
