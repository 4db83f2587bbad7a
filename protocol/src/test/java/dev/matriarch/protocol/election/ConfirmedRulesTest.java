package dev.matriarch.protocol.election;

import static dev.matriarch.protocol.election.Bench.A;
import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static dev.matriarch.protocol.election.Bench.held;
import static dev.matriarch.protocol.election.Bench.set;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.Confirmed;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.Version;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The candidate a has WAL up to 100 on timeline 3, which forks from timeline 1 at 50. */
class ConfirmedRulesTest {
  private static final long RECOVERED_TERM = 1_000_000_001;
  private static final ClusterRecord RECORD =
      Bench.record(5, B, 3).withSync(Optional.of(set(2, A, B, C)));

  private final Bench node = Bench.synchronous(set(2, A, B, C));

  @Test
  void aCandidateNeedsWhatItOrAVoterHasHeardOf() {
    assertThat(wins(Bench.synchronous(set(2, A, B, C)), 100, 100)).isTrue();
    assertThat(wins(Bench.synchronous(set(2, A, B, C)), 101, 100)).isFalse();
    assertThat(wins(Bench.synchronous(set(2, A, B, C)), 100, 101)).isFalse();
  }

  @Test
  void aVoterPromisesTheHighestPositionAndSavesNothingForIt() {
    node.hears(beat(120));
    assertThat(node.last.save()).isEmpty();
    node.hears(beat(80)).hears(Bench.beat(Bench.ballot(5, B), 3));

    var ballot = Bench.ballot(6, B);
    node.hears(new ElectionMessage.Prepare(ballot, Optional.empty(), true));
    node.reports(held(100, Optional.of(ballot)));

    assertThat(node.sent(B, ElectionMessage.Promise.class))
        .isNotEmpty()
        .allSatisfy(it -> assertThat(it.confirmed()).contains(confirmed(5, 3, 120)));
  }

  @Test
  void theCandidateFetchesFromAVoterOutsideTheSet() {
    var reverted = Bench.synchronous(set(2, A, B));
    stands(reverted.hears(beat(120)));

    reverted.hears(promise(reverted, 130, 120));

    assertThat(reverted.orders().fetch())
        .contains(new ElectionOrders.Fetch(C, new Position(3, new Lsn(130))));
    reverted.reports(held(130, Optional.of(reverted.ballot())));
    assertThat(reverted.state.role()).isInstanceOf(ElectionRole.Accepting.class);
  }

  @Test
  void aForcedCandidateWinsWithout() {
    assertThat(wins(node, 120, 120)).isFalse();

    node.takes(new ElectionInput.Force(node.now, "why", false));
    node.reports(held(100, Optional.of(node.ballot()))).hears(promise(node, 90, 120));

    assertThat(node.state.role()).isInstanceOf(ElectionRole.Accepting.class);
  }

  @Test
  void anEarlierTimelineIsRequiredOnlyUpToItsFork() {
    assertThat(confirmed(1, 1, 50).isRequiredBy(RECORD)).isTrue();
    assertThat(confirmed(1, 1, 51).isRequiredBy(RECORD)).as("given up").isFalse();
    assertThat(confirmed(2, 2, 10).isRequiredBy(RECORD)).as("no ancestor").isFalse();
    assertThat(confirmed(6, 4, 10).isRequiredBy(RECORD)).as("not assigned").isFalse();
  }

  @Test
  void asynchronousModeAndOtherDataRequireNothing() {
    var confirmed = confirmed(1, 1, 50);
    var upgraded =
        new ClusterRecord(
            5,
            RECORD.leader(),
            RECORD.elected(),
            3,
            RECORD.voters(),
            Optional.empty(),
            RECORD.sync(),
            RECORD.history(),
            RECORD.ttlMs(),
            RECORD.systemIdentifier(),
            RECORD.config(),
            Optional.of(new Generation(7, 18, List.of(B), 2, List.of("1"), List.of())),
            Optional.empty());

    assertThat(confirmed.isRequiredBy(RECORD.withSync(Optional.empty()))).isFalse();
    assertThat(confirmed.isRequiredBy(RECORD.ledBy(RECOVERED_TERM, B, 3))).isFalse();
    assertThat(confirmed.isRequiredBy(upgraded)).isFalse();
  }

  @Test
  void aRecoveredClusterReplacesTheHigherPositionOfTheLostOne() {
    var recovered = Optional.of(confirmed(RECOVERED_TERM, 23, 10));
    var lost = Optional.of(confirmed(90, 40, 10));

    var contact = node.state.leaderContact().withConfirmed(lost).withConfirmed(recovered);

    assertThat(contact.withConfirmed(lost).confirmed()).isEqualTo(recovered);
  }

  private static boolean wins(Bench bench, long heard, long promised) {
    stands(bench.hears(beat(heard)));
    return bench.hears(promise(bench, 90, promised)).state.role() instanceof ElectionRole.Accepting;
  }

  private static void stands(Bench bench) {
    bench.now = bench.now.plusSeconds(60);
    bench.stands().reports(held(100, Optional.of(bench.ballot())));
  }

  private static Confirmed confirmed(long term, int timeline, long lsn) {
    return new Confirmed(term, new Position(timeline, new Lsn(lsn)));
  }

  private static ElectionMessage.Beat beat(long confirmed) {
    return new ElectionMessage.Beat(
        B,
        new Version(Bench.ballot(5, B), 1),
        1,
        Bench.TTL_MS,
        Optional.empty(),
        true,
        Optional.of(confirmed(5, 3, confirmed)));
  }

  /** From c, which is not promotable. */
  private static ElectionMessage.Promise promise(Bench to, long end, long confirmed) {
    return new ElectionMessage.Promise(
        C,
        Bench.store(C),
        to.ballot(),
        new Incarnation(C, 1),
        Optional.empty(),
        Optional.of(new Position(3, new Lsn(end))),
        false,
        true,
        false,
        false,
        true,
        Optional.of(confirmed(5, 3, confirmed)));
  }
}
