package dev.matriarch.protocol.lifecycle;

import static dev.matriarch.protocol.lifecycle.DrivenNode.B;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.HaPolicy;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a member does with its data after the cluster's data has been replaced. */
class SupersededDataTest {
  private final DrivenNode node = DrivenNode.undecided();

  private static ClusterRecord replacedBy(String identifier) {
    return new RecordChange.Replace(42, identifier, 17, 1, List.of(B))
        .apply(Samples.record(Samples.TIMELINE));
  }

  @ParameterizedTest
  @ValueSource(strings = {Samples.ID, "8002"})
  void supersededDataIsStoppedAndKeptUntilThereIsALeaderToClone(String identifier) {
    var record = replacedBy(identifier);
    node.lease(new LeaseView.Vacant(Optional.of(record)));
    node.see(Samples.standby());
    assertThat(HaPolicy.decide(node.view())).isInstanceOf(Decision.Stop.class);

    node.see(Samples.down(Instance.Shutdown.STANDBY));
    assertThat(HaPolicy.decide(node.view())).isInstanceOf(Decision.Stay.class);
    assertThat(node.report().hasDataOf(record)).isFalse();
    assertThat(node.report().position()).isEmpty();

    node.lease(new LeaseView.Theirs(B, record.ledBy(7, B, 4)));
    node.members(Statuses.primary(B, new Endpoint("10.0.0.2", 5432), 4));
    assertThat(HaPolicy.decide(node.view())).isInstanceOf(Decision.Clone.class);
  }

  @Test
  void dataOfAnotherClusterIsStillLeftUntouched() {
    node.lease(new LeaseView.Theirs(B, replacedBy("8002").ledBy(7, B, 4)));
    node.members(Statuses.primary(B, new Endpoint("10.0.0.2", 5432), 4));
    node.see(
        new Observation.Seen.Down("9003", new Position(1, Lsn.ZERO), Instance.Shutdown.STANDBY));
    assertThat(HaPolicy.decide(node.view()).text()).contains("left untouched");
  }
}
