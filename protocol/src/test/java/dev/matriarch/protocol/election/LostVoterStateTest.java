package dev.matriarch.protocol.election;

import static dev.matriarch.protocol.election.Bench.A;
import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static dev.matriarch.protocol.election.Bench.ballot;
import static dev.matriarch.protocol.election.Bench.record;
import static dev.matriarch.protocol.election.Bench.value;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.VoterState;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Voters that have lost their voter state file but kept their data directory. */
class LostVoterStateTest {
  private static final long EARLIER = 77;
  private final Bench node = new Bench(VoterState.fresh(A, Bench.store(A), 1));

  @Test
  void aNewVoterStateBesideEarlierDataReportsAPossiblyLostRecord() {
    node.reports(held(Optional.of(EARLIER)));
    assertThat(promised().forgetful()).isTrue();
    assertThat(node.machine.mayHaveLostRecord(node.state)).isTrue();
    var number = node.machine.orders(node.state, node.now).incarnation();
    assertThat(number).isPresent();
    node.reports(held(number));
    assertThat(promised().forgetful()).as("also with a number of its own").isTrue();
    assertThat(new Bench(node.state.voter()).reports(held(number)).state.voter().predecessor())
        .as("after a restart")
        .contains(EARLIER);
  }

  @Test
  void aVoterMayHaveLostARecordUntilItsIncarnationIsKnown() {
    assertThat(promised().forgetful()).isTrue();
    node.reports(held(Optional.empty()));
    assertThat(promised().forgetful()).as("its number cannot be read").isTrue();
  }

  @Test
  void aNewVoterStateBesideNewDataHasLostNoRecord() {
    node.reports(held(Optional.of(0L)));
    assertThat(promised().forgetful()).isFalse();
    assertThat(node.machine.orders(node.state, node.now).incarnation()).isPresent();
    node.reports(held(node.machine.orders(node.state, node.now).incarnation()));
    assertThat(promised().forgetful()).isFalse();
  }

  @Test
  void unusableDataIsEvidenceOfAnEarlierCluster() {
    for (var hasRemains : List.of(false, true)) {
      node.reports(
          new LocalPostgres(
              true,
              Optional.of(false),
              Optional.empty(),
              Optional.empty(),
              Optional.empty(),
              1,
              0,
              LocalPostgres.Replication.NONE,
              Optional.empty(),
              false,
              0,
              hasRemains,
              0,
              0,
              false));
      assertThat(promised().forgetful()).isEqualTo(hasRemains);
    }
  }

  @Test
  void aVoterThatHasARecordHasLostNone() {
    var knows = new Bench(Bench.stored(value(ballot(5, B), 1, record(5, B, 3))));
    knows.reports(held(Optional.of(EARLIER)));
    assertThat(knows.state.voter().predecessor()).isEmpty();
    assertThat(knows.machine.mayHaveLostRecord(knows.state)).isFalse();
    assertThat(knows.machine.orders(knows.state, knows.now).incarnation()).isPresent();
  }

  @Test
  void aPromiseFromAVoterThatMayHaveLostARecordMakesTheBootstrapWaitForAll() {
    node.reports(held(Optional.of(0L)));
    node.stands().hears(forgetful(C));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
    node.hears(forgetful(B));
    assertThat(node.state.role())
        .as("nobody is missing")
        .isInstanceOf(ElectionRole.Accepting.class);
  }

  @Test
  void aPromiseSaysWhetherThereMayBeDataWithoutAPosition() {
    assertThat(promised().unmeasured()).as("not inspected").isTrue();
    node.reports(held(Optional.of(EARLIER)));
    assertThat(promised().unmeasured()).as("before the new number is written").isTrue();
    node.reports(held(node.machine.orders(node.state, node.now).incarnation()));
    assertThat(promised().unmeasured()).isFalse();
  }

  /** The member was still down during the pre-vote. */
  @Test
  void aMemberThatMayHaveMoreWalPreventsTheBootstrapWithItsPromise() {
    for (var position :
        List.of(Optional.<Position>empty(), Optional.of(new Position(3, new Lsn(101))))) {
      var candidate = new Bench(VoterState.fresh(A, Bench.store(A), 1));
      var ballot = candidate.reports(held(Optional.of(EARLIER))).stands().ballot();
      candidate.hears(forgetful(B, ballot, Optional.empty(), false));
      candidate.hears(forgetful(C, ballot, position, position.isEmpty()));
      assertThat(candidate.state.role()).as("%s", position).isInstanceOf(ElectionRole.Idle.class);
    }
  }

  @Test
  void aCandidateThatMayHaveLostARecordDoesNotBootstrapWithOnlyAMajority() {
    node.reports(held(Optional.of(EARLIER)));
    node.stands().hears(Bench.promise(C, node.ballot(), Optional.empty()));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
  }

  @Test
  void aCandidateThatHasLostItsRecordAdoptsThatOfTheOthers() {
    node.reports(held(Optional.of(EARLIER)));
    node.stands();
    var known = value(ballot(5, B), 1, record(5, B, 3));
    node.hears(Bench.promise(B, node.ballot(), Optional.of(known)));
    node.hears(Bench.promise(C, node.ballot(), Optional.of(known)));
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Accepting.class);
    assertThat(node.state.voter().predecessor()).as("it knows it now").isEmpty();
  }

  private ElectionMessage.Promise promised() {
    var term = node.state.voter().promised().term() + 1;
    node.hears(new ElectionMessage.Prepare(ballot(term, C), Optional.empty(), false));
    return node.sent(C, ElectionMessage.Promise.class).getLast();
  }

  private ElectionMessage.Promise forgetful(NodeId from) {
    return forgetful(from, node.ballot(), Optional.empty(), false);
  }

  private static ElectionMessage.Promise forgetful(
      NodeId from, Ballot ballot, Optional<Position> position, boolean unmeasured) {
    return new ElectionMessage.Promise(
        from,
        Bench.store(from),
        ballot,
        new Incarnation(from, 2),
        Optional.empty(),
        position,
        false,
        false,
        true,
        unmeasured);
  }

  private static LocalPostgres held(Optional<Long> number) {
    return new LocalPostgres(
        true,
        Optional.of(true),
        Optional.empty(),
        Optional.of(new Position(3, new Lsn(100))),
        Optional.of(Bench.SYSTEM),
        1,
        1_000,
        new LocalPostgres.Replication(
            number, Optional.empty(), Optional.empty(), false, Set.of(), Optional.empty()));
  }
}
