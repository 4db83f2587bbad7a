package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.leadership.LeadershipRequest;
import dev.matriarch.actors.link.Peers;
import dev.matriarch.persistence.VoterStore;
import dev.matriarch.protocol.election.ElectionMachine;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.VoterState;
import dev.matriarch.protocol.status.failover.Failover;
import dev.matriarch.protocol.status.failover.FailoverPhase;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A single-member cluster that elects itself, on the real clock. */
class SingleMemberElectionTest {
  private static final NodeId A = new NodeId("a");
  private static final Duration PATIENCE = Duration.ofSeconds(20);

  private ActorTestKit kit;
  private TestProbe<ElectionView> watcher;
  private TestProbe<Failover> winnings;
  private TestProbe<ElectionEffect.Verdict> verdicts;
  private ActorRef<Election.Command> election;

  @BeforeEach
  void start() {
    kit = TestSystem.create();
    watcher = kit.createTestProbe();
    verdicts = kit.createTestProbe();
    var machine =
        new ElectionMachine(
            A,
            new TreeSet<>(List.of(A)),
            ElectionTiming.FAST,
            new BootstrapConfig(2_000, Map.of("ttl", 2)));
    var store = kit.spawn(memory(VoterState.fresh(A, new StoreId("store-of-a"), 1)));
    winnings = kit.createTestProbe();
    election =
        kit.spawn(
            Election.create(
                machine, store, Peers.of(Map.of()), watcher.ref()::tell, winnings.ref()::tell));
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void aSingleMemberIsElectedRenewsItsLeaseChangesTheRecordAndStepsDown() {
    election.tell(new Election.Requested(new LeadershipRequest.Report(local(Optional.empty()))));
    var first = (LeaseView.Mine) await(LeaseView.Mine.class::isInstance);
    assertThat(first.record().leader()).contains(A);
    var renewed =
        (LeaseView.Mine)
            await(it ->
                it instanceof LeaseView.Mine mine && mine.until().compareTo(first.until()) > 0);
    assertThat(renewed.ballot()).isEqualTo(first.ballot());

    election.tell(new Election.Requested(new LeadershipRequest.Report(local(Optional.of(1)))));
    election.tell(
        new Election.Requested(
            new LeadershipRequest.GiveUp(
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty())));
    election.tell(
        new Election.Requested(
            new LeadershipRequest.Change(new RecordChange.Identify("7"), verdicts.ref())));
    assertThat(verdicts.receiveMessage(PATIENCE))
        .as("the lease is kept while PostgreSQL runs as primary")
        .isInstanceOf(ElectionEffect.Verdict.Chosen.class);

    election.tell(new Election.Requested(new LeadershipRequest.Report(local(Optional.empty()))));
    election.tell(
        new Election.Requested(
            new LeadershipRequest.GiveUp(
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.of(Duration.ofMillis(140)))));
    await(LeaseView.Vacant.class::isInstance);
    winnings.expectNoMessage(Duration.ZERO); // bootstrap is not a failover

    var position = new Position(1, new Lsn(100));
    election.tell(
        new Election.Requested(
            new LeadershipRequest.Report(
                new LocalPostgres(
                    true,
                    Optional.of(true),
                    Optional.empty(),
                    Optional.of(position),
                    Optional.of("7"),
                    1,
                    0,
                    LocalPostgres.Replication.NONE))));
    var again = winnings.receiveMessage(PATIENCE);
    assertThat(again.kind()).isEqualTo("hand-over");
    assertThat(again.timeline()).isEqualTo(2);
    assertThat(again.to()).isEqualTo(A);
    assertThat(again.phases())
        .containsKeys(FailoverPhase.SUSPECTED, FailoverPhase.FENCED, FailoverPhase.CHOSEN)
        .containsEntry(FailoverPhase.STOPPED, Duration.ofMillis(140));
    assertThat(again.phases().values()).noneMatch(Duration::isNegative);
  }

  private static LocalPostgres local(Optional<Integer> primaryOn) {
    return new LocalPostgres(
        true,
        Optional.of(primaryOn.isPresent()),
        primaryOn,
        Optional.empty(),
        Optional.empty(),
        1,
        0,
        LocalPostgres.Replication.NONE);
  }

  private LeaseView await(Predicate<LeaseView> wanted) {
    return watcher
        .fishForMessage(
            PATIENCE,
            it ->
                wanted.test(it.lease())
                    ? FishingOutcomes.complete()
                    : FishingOutcomes.continueAndIgnore())
        .getLast()
        .lease();
  }

  private static Behavior<VoterStore.Command> memory(VoterState state) {
    return Behaviors.receiveMessage(command -> {
      if (command instanceof VoterStore.Load(var replyTo)) {
        replyTo.tell(new VoterStore.Loaded(state));
      }
      if (command instanceof VoterStore.Save(var newer, var replyTo)) {
        replyTo.tell(new VoterStore.Saved(newer));
        return memory(newer);
      }
      return Behaviors.same();
    });
  }
}
