package dev.matriarch.protocol.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ReplayLeadTest {

  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");
  private static final Optional<SyncSet> SYNC =
      Optional.of(new SyncSet(Set.of(new Incarnation(B, 1), new Incarnation(C, 1)), 2));
  private static final ReplayLead FETCHING = new ReplayLead(SYNC, true);

  private static StatusBuilder standby(NodeId node, long receivedMb, long replayedMb) {
    return StatusBuilder.standby(node, receivedMb << 20)
        .replayed(replayedMb << 20)
        .ability(Optional.of(Ability.FREE));
  }

  private static boolean overtakes(ReplayLead lead, StatusBuilder fast) {
    return lead.overtakes(fast.build(), standby(B, 200, 100).build());
  }

  @Test
  void theLeadInReplayMustOutweighTheMissingWal() {
    assertThat(overtakes(FETCHING, standby(C, 190, 190))).isTrue();
    assertThat(overtakes(FETCHING, standby(C, 120, 120))).isFalse();
    assertThat(overtakes(FETCHING, standby(C, 200, 104))).isFalse();
  }

  @Test
  void withoutAFetchTheFasterStandbyNeedsAllWal() {
    var etcd = new ReplayLead(SYNC, false);
    for (var lead : List.of(etcd, new ReplayLead(Optional.empty(), true))) {
      assertThat(overtakes(lead, standby(C, 200, 200))).isTrue();
      assertThat(overtakes(lead, standby(C, 199, 199))).isFalse();
    }
    assertThat(overtakes(etcd, standby(C, 200, 200).incarnation(2)))
        .as("outside the set")
        .isFalse();
  }

  @Test
  void onlyAnEquallyFitCandidateOvertakes() {
    assertThat(overtakes(FETCHING, standby(C, 200, 200).tags(Tags.NONE.with("nofailover", true))))
        .isFalse();
    assertThat(overtakes(FETCHING, standby(C, 200, 200).running(PgRole.REPLICA, 2))).isFalse();
    var holder = standby(B, 200, 100).slots(Optional.of(new SlotReport(List.of(), Set.of("cdc"))));
    assertThat(FETCHING.overtakes(standby(C, 200, 200).build(), holder.build())).isFalse();
  }
}
