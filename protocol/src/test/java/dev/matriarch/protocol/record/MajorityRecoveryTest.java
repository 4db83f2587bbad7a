package dev.matriarch.protocol.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.matriarch.protocol.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MajorityRecoveryTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final VoterState FRESH = VoterState.fresh(A, new StoreId("a-1"), 7);

  private static VoterState survivor() {
    return survivor(Optional.of("7001"));
  }

  private static VoterState survivor(Optional<String> systemIdentifier) {
    var voters = VoterSet.withUnknownStores(Set.of(A, B, new NodeId("c")));
    var record =
        new ClusterRecord(
            4,
            Optional.of(B),
            Optional.of(B),
            3,
            voters,
            Optional.of(voters),
            Optional.of(new SyncSet(Set.of(new Incarnation(A, 7), new Incarnation(B, 9)), 2)),
            List.of(),
            5_000,
            systemIdentifier,
            Map.of("pause", true, "ttl", 5));
    return FRESH.accepting(
        new VersionedRecord(new Version(new Ballot(4, B, new StoreId("b-1")), 2), record));
  }

  @Test
  void theSurvivorVotesAloneInTermsThatNobodyElseReaches() {
    var recovered = MajorityRecovery.of(survivor());
    var record = recovered.record().orElseThrow();
    assertThat(record.voters().hasMajority(Set.of(survivor().voter()))).isTrue();
    assertThat(record.outgoing()).isEmpty();
    assertThat(record.sync()).isEmpty();
    assertThat(record.timeline()).isGreaterThan(3);
    assertThat(record.config()).isEqualTo(Map.of("ttl", 5));
    assertThat(MajorityRecovery.isBegunBy(record)).isTrue();
    assertThat(MajorityRecovery.count(record.term())).isEqualTo(1);
    assertThat(MajorityRecovery.count(survivor().promised().term())).isZero();
    var again = MajorityRecovery.of(recovered).record().orElseThrow();
    assertThat(MajorityRecovery.count(again.term())).isEqualTo(2);
  }

  @Test
  void aMemberThatWouldInitializeAnEmptyDatabaseCannotRecoverTheCluster() {
    var unidentified = survivor(Optional.empty());
    assertThat(MajorityRecovery.usableRecord(unidentified, false)).isEmpty();
    assertThat(MajorityRecovery.usableRecord(unidentified, true)).isPresent();
    assertThat(MajorityRecovery.usableRecord(survivor(), false)).isPresent();
    assertThat(MajorityRecovery.usableRecord(FRESH, true)).isEmpty();
  }

  @Test
  void aNodeWithoutAClusterHasNothingToGoOnWith() {
    assertThatIllegalArgumentException().isThrownBy(() -> MajorityRecovery.of(FRESH));
  }
}
