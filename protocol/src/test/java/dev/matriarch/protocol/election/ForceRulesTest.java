package dev.matriarch.protocol.election;

import static dev.matriarch.protocol.election.Bench.A;
import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static dev.matriarch.protocol.election.Bench.held;
import static dev.matriarch.protocol.election.Bench.set;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.Incarnation;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a forced candidate fetches, and how long it waits. */
class ForceRulesTest {
  private Bench node = Bench.synchronous(set(2, A, B, C));

  @Test
  void theCandidateFetchesInsteadOfYielding() {
    force(true).hears(promise(C, 200));
    assertThat(node.orders().fetch()).contains(new ElectionOrders.Fetch(C, at(200)));

    fencedAt(200);

    assertThat(fork()).isEqualTo(200);
  }

  @Test
  void theCandidateWinsAfterTenSecondsWithoutProgress() {
    force(true).hears(promise(C, 200)).ticksAfter(1).ticksAfter(9_900);
    assertThat(node.orders().fetch()).isPresent();

    node.ticksAfter(100);

    assertThat(fork()).isEqualTo(100);
  }

  @Test
  void aFetchThatTurnsOutToHaveAdvancedContinues() {
    force(true).hears(promise(C, 200)).ticksAfter(1);
    var fetching =
        new LocalPostgres.Replication(
            Optional.of(1L),
            Optional.of(node.ballot()),
            Optional.empty(),
            false,
            Set.of(),
            Optional.empty(),
            Optional.empty(),
            false,
            true,
            Optional.empty(),
            Optional.empty());
    node.reports(Bench.with(Bench.standby(100), fetching)).ticksAfter(10_000);
    assertThat(node.orders().fetch()).as("ended, to measure it").isEmpty();

    fencedAt(150).ticksAfter(1).ticksAfter(9_900);

    assertThat(node.orders().fetch()).isPresent();
    fencedAt(200);
    assertThat(fork()).isEqualTo(200);
  }

  @Test
  void withoutAProofTheCandidateWaitsBrieflyForFurtherVoters() {
    node = Bench.synchronous(set(1, B));
    force(true).hears(promise(C, 90)).ticksAfter(1_900);
    assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);

    node.ticksAfter(100);

    assertThat(fork()).isEqualTo(100);
  }

  @Test
  void theVotersAreKeptFromStartingAnElection() {
    force(true).hears(promise(C, 200)).ticksAfter(1);
    assertThat(node.sent(C, ElectionMessage.PreVote.class))
        .singleElement()
        .matches(ElectionMessage.PreVote::proposing);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aCampaignInTheSameTermDoesNotEndTheForcedOne(boolean fetches) {
    var first = force(fetches).ballot();

    node.hears(new ElectionMessage.Refused(C, first, first.term(), 0));

    assertThat(node.ballot().term()).isEqualTo(first.term() + 1);
    fencedAt(100).hears(promise(C, 100));
    assertThat(fork()).isEqualTo(100);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aCampaignInANewerTermDoesNotEndTheForcedOne(boolean fetches) {
    var term = force(fetches).ballot().term() + 1;

    node.hears(prepare(term, Optional.empty(), false));

    assertThat(node.ballot().term()).isEqualTo(term + 1);
    fencedAt(100).hears(promise(C, 100));
    assertThat(fork()).isEqualTo(100);
  }

  @Test
  void theCandidateGivesWayToAPrimaryAndToAnotherOperator() {
    var first = force(true).ballot();

    node.hears(prepare(first.term() + 1, Optional.of(3), false));
    node.hears(prepare(first.term() + 2, Optional.empty(), true));

    assertThat(node.state.highestTerm()).isEqualTo(first.term() + 2);
    assertThat(node.orders().fenceFor().orElseThrow().candidate()).isEqualTo(C);
  }

  @Test
  void anOvertakenCampaignEndsAfterTenSecondsWithoutProgress() {
    var first = force(true).ticksAfter(1).ticksAfter(10_000).ballot();

    node.hears(new ElectionMessage.Refused(C, first, first.term(), 0));

    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
  }

  @Test
  void withoutAFetchTheCampaignIsRepeatedForTenSeconds() {
    force(false);

    for (var halfSeconds = 0; halfSeconds < 20; halfSeconds++) {
      assertThat(node.state.role()).isInstanceOf(ElectionRole.Preparing.class);
      var ballot = node.ticksAfter(500).ballot();
      node.hears(new ElectionMessage.Refused(C, ballot, ballot.term(), 0));
    }

    assertThat(node.state.role()).isInstanceOf(ElectionRole.Idle.class);
  }

  @Test
  void anOperatorCanSkipTheFetch() {
    force(false).hears(promise(C, 200));
    assertThat(fork()).isEqualTo(100);
  }

  private Bench force(boolean fetches) {
    node.reports(held(100, Optional.empty()));
    node.takes(new ElectionInput.Force(node.now, "by hand", fetches));
    return fencedAt(100);
  }

  private Bench fencedAt(long lsn) {
    return node.reports(held(lsn, Optional.of(node.ballot())));
  }

  private long fork() {
    var proposal = ((ElectionRole.Accepting) node.state.role()).proposal();
    return proposal.value().record().history().getLast().fork().bytes();
  }

  private ElectionMessage.Promise promise(NodeId from, long lsn) {
    return new ElectionMessage.Promise(
        from,
        Bench.store(from),
        node.ballot(),
        new Incarnation(from, 1),
        Optional.empty(),
        Optional.of(at(lsn)),
        true,
        true);
  }

  private static ElectionMessage.Prepare prepare(
      long term, Optional<Integer> primaryOn, boolean ordered) {
    return new ElectionMessage.Prepare(
        new Ballot(term, C, Bench.store(C)), primaryOn, true, ordered, false);
  }

  private static Position at(long lsn) {
    return new Position(3, new Lsn(lsn));
  }
}
