package dev.matriarch.actors.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.Departure;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.VoterSet;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LeaderLinesTest {
  private static final NodeId ME = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");
  private static final Duration NOW = Duration.ofHours(1);
  private static final String LOST = "the leader is lost";
  private static final Line POSITIONS =
      Line.info("last reported WAL positions: a 0/5000, c 0/4000");

  private final LeaderLines lines = new LeaderLines();

  private List<Line> sees(LeaseView lease, Optional<Departure> departure) {
    var overdue = departure.filter(it -> !it.released()).map(_ -> NOW.minusMillis(512));
    var view =
        new ElectionView(
            lease,
            ElectionOrders.NONE,
            Optional.empty(),
            Set.of(),
            false,
            false,
            Optional.empty(),
            overdue,
            departure,
            false,
            Optional.empty(),
            Duration.ZERO,
            Optional.empty(),
            Map.of(),
            0,
            Optional.empty());
    return lines.changed(
        ME, view, List.of(Statuses.at(ME, "0/5000"), Statuses.at(C, "0/4000")), NOW);
  }

  private List<Line> departs(boolean released, String because) {
    return sees(
        new LeaseView.Vacant(Optional.empty()),
        Optional.of(new Departure(released, Optional.of(because))));
  }

  private List<Line> elected(NodeId leader, int term, String reason) {
    var record =
        new ClusterRecord(
            term,
            Optional.of(leader),
            Optional.of(leader),
            term,
            VoterSet.withUnknownStores(List.of(ME, B, C)),
            Optional.empty(),
            Optional.empty(),
            List.of(new HistoryEntry(term, term, Lsn.ZERO, leader, Optional.empty(), reason)),
            5_000,
            Optional.of("7001"),
            Map.of());
    var lease =
        leader.equals(ME)
            ? new LeaseView.Mine(new Ballot(term, ME, new StoreId("a")), NOW, record)
            : new LeaseView.Theirs(leader, record);
    return sees(lease, Optional.empty());
  }

  @BeforeEach
  void bIsTheLeader() {
    assertThat(elected(B, 1, LOST))
        .containsExactly(Line.info("b is the leader (term 1, timeline 1)"));
  }

  @Test
  void aFailoverNamesItsEvidenceAndThePositions() {
    assertThat(departs(false, "host unreachable"))
        .containsExactly(
            Line.warning("lost the leader b: host unreachable (no heartbeat for 512 ms)"),
            POSITIONS);
    assertThat(elected(ME, 2, LOST))
        .containsExactly(
            Line.info("this member is the new leader (term 2, timeline 2), replacing b"));
  }

  @Test
  void aSwitchoverRaisesNoAlarm() {
    assertThat(departs(true, Departure.REQUESTED))
        .containsExactly(Line.info("the leader b stepped down: requested by an operator"));
    assertThat(elected(C, 2, "the leader handed over: " + Departure.REQUESTED))
        .containsExactly(Line.info("c is the new leader (term 2, timeline 2), replacing b"));
  }

  @Test
  void aLeaderThatStepsDownForAFailureIsAWarning() {
    assertThat(departs(true, "PostgreSQL is down"))
        .containsExactly(Line.warning("the leader b stepped down: PostgreSQL is down"), POSITIONS);
  }

  @Test
  void aMemberThatMissedTheElectionWarnsOnlyOfAFailover() {
    assertThat(elected(C, 2, LOST))
        .containsExactly(
            Line.warning(
                "c is the new leader (term 2, timeline 2), replacing b, which the other members"
                    + " have lost"));
    assertThat(elected(B, 3, "the leader handed over: " + Departure.REQUESTED))
        .containsExactly(Line.info("b is the new leader (term 3, timeline 3), replacing c"));
  }

  @Test
  void aLeaderThatComesBackIsNoFailover() {
    var _ = departs(false, "host unreachable");

    assertThat(elected(B, 1, LOST))
        .containsExactly(Line.info("b is the leader again (term 1, timeline 1)"));
  }

  @Test
  void losingTheOwnLeaseIsAWarningAndReleasingItIsNot() {
    var vacant = new LeaseView.Vacant(Optional.empty());
    var _ = elected(ME, 2, LOST);
    lines.stepsDown();
    assertThat(sees(vacant, Optional.empty()))
        .containsExactly(Line.info("this member is no longer the leader"));

    var _ = elected(ME, 3, LOST);
    assertThat(sees(vacant, Optional.empty()))
        .containsExactly(
            Line.warning("this member is no longer the leader: it could not renew its lease"));
  }
}
