package dev.matriarch.protocol.status.failover;

import static dev.matriarch.protocol.election.Bench.A;
import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static dev.matriarch.protocol.election.Bench.record;
import static dev.matriarch.protocol.election.Bench.store;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.settings.DetectionSettings;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The heartbeats as member a sees them, with a lease of 10 s. */
class HeartbeatsTest {
  private static final LeaseView B_LEADS = new LeaseView.Theirs(B, record(5, B, 3));
  private static final LeaseView C_LEADS = new LeaseView.Theirs(C, record(6, C, 4));
  private static final LeaseView VACANT = new LeaseView.Vacant(Optional.of(record(5, B, 3)));

  private Heartbeats seen = Heartbeats.NONE;

  private void at(long ms, LeaseView lease, long... overdueSince) {
    var since =
        Optional.of(overdueSince).filter(it -> it.length > 0).map(it -> Duration.ofMillis(it[0]));
    var view =
        new ElectionView(
            lease,
            ElectionOrders.NONE,
            Optional.empty(),
            Set.of(),
            false,
            false,
            Optional.empty(),
            since,
            Optional.empty(),
            false,
            Optional.empty(),
            Duration.ZERO,
            Optional.empty(),
            Map.of(),
            0,
            Optional.empty());
    seen = seen.seen(view, DetectionSettings.DEFAULT, Duration.ofMillis(ms));
  }

  private void renewsAt(long ms) {
    leadsAt(ms, ms + 9_900);
  }

  private void leadsAt(long ms, long until) {
    at(
        ms,
        new LeaseView.Mine(new Ballot(5, A, store(A)), Duration.ofMillis(until), record(5, A, 3)));
  }

  @Test
  void aLateHeartbeatIsAGapAndOneLaterThanSuspicionIsCounted() {
    at(1_600, B_LEADS, 1_000);
    at(2_200, B_LEADS);
    assertThat(seen.gaps().longest(Duration.ofSeconds(3))).hasMillis(1_200);
    assertThat(seen.cleared()).isZero();

    at(3_600, B_LEADS, 3_000);
    at(5_000, VACANT, 3_000);
    at(6_000, B_LEADS, 3_000);
    at(6_500, B_LEADS);
    assertThat(seen.gaps().longest(Duration.ofMinutes(9))).hasMillis(3_500);
    assertThat(seen.gaps().longest(Duration.ofMinutes(10))).isZero();
    assertThat(seen.cleared()).isOne();
  }

  @Test
  void aSilenceThatEndsInAFailoverIsNeither() {
    at(1_600, B_LEADS, 1_000);
    at(3_000, VACANT, 1_000);
    at(3_300, C_LEADS);

    assertThat(seen).isEqualTo(Heartbeats.NONE);
  }

  @Test
  void theLeaderMeasuresTheGapsBetweenItsRenewals() {
    renewsAt(1_000);
    renewsAt(1_400);
    renewsAt(4_400);

    assertThat(seen.gaps().longest(Duration.ofSeconds(5))).hasSeconds(3);
    assertThat(seen.cleared()).isOne();
  }

  @Test
  void aLeaderThatWasReplacedWhileItRanNamesTimeoutsThatWouldHaveBeenEnough() {
    renewsAt(1_000);
    at(4_200, C_LEADS);
    assertThat(seen.replacedAlive())
        .contains(
            "was still running when c replaced it as the leader; it was out of contact for 3.2 s,"
                + " and \"suspicion: 5\" would have avoided that failover");

    renewsAt(10_000);
    assertThat(seen.replacedAlive()).isEmpty();
    at(19_900, VACANT);
    at(30_000, C_LEADS);
    assertThat(seen.replacedAlive().orElseThrow()).contains("suspicion: 22 with ttl: 24");
  }

  @Test
  void aLeaseThatWasShortenedDoesNotLookLikeLostContact() {
    leadsAt(1_000, 30_900);
    leadsAt(9_000, 30_900);
    at(9_300, VACANT);
    at(9_600, C_LEADS);

    assertThat(seen.replacedAlive()).isEmpty();
  }

  @Test
  void aSwitchoverIsNoSuchCaseHoweverLongItsElectionTakes() {
    renewsAt(1_000);
    at(1_300, VACANT);
    at(6_000, C_LEADS);

    assertThat(seen.replacedAlive()).isEmpty();
  }
}
