package dev.matriarch.protocol.lifecycle.procedure;

import static dev.matriarch.protocol.lifecycle.DrivenNode.A;
import static dev.matriarch.protocol.lifecycle.DrivenNode.B;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.PreparedUpgrade;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.Version;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** {@link OutageRules} and {@link UpgradedDataRules}. */
class UpgradeRulesTest {
  private static final ClusterRecord OLD = Samples.record(5, A, Samples.TIMELINE);
  private static final RecordChange.Replace CHANGE =
      new RecordChange.Replace(42, "8002", 17, 1, List.of(A, B));
  private static final ClusterRecord NEW = CHANGE.apply(OLD.withoutLeader(6));
  private static final PreparedUpgrade PREPARED =
      new PreparedUpgrade(CHANGE, new Position(Samples.TIMELINE, new Lsn(9)));

  private final DrivenNode node = new DrivenNode();

  private void stopsForTheUpgrade() {
    node.leadsAsPrimary(OLD);
    node.take(new NodeInput.OutageAsked(node.now, 1, Duration.ofSeconds(60)));
    node.take(new NodeInput.CheckpointEnded(node.now, true));
    node.passDrain();
    assertThat(node.drain(NodeEffect.BeginStop.class)).hasSize(1);
    node.end();
    node.see(Samples.down(Instance.Shutdown.PRIMARY_CLEAN));
    assertThat(starts()).isFalse();
  }

  private boolean starts() {
    return !node.drain(NodeEffect.Begin.class).isEmpty();
  }

  private void chosenIn(long term) {
    var version = new Version(new Ballot(term, A, new StoreId("a")), 1);
    node.take(new NodeInput.UpgradeDecided(node.now, new ElectionEffect.Verdict.Chosen(version)));
  }

  @Test
  void thePrimaryStartsAgainAtTheLimit() {
    stopsForTheUpgrade();

    node.pass(Duration.ofSeconds(60));

    assertThat(node.answers()).singleElement().asString().contains("limit of 60 s");
    assertThat(starts()).isTrue();
  }

  @Test
  void dataOfAnotherCheckpointIsNotProposed() {
    stopsForTheUpgrade();

    node.take(
        new NodeInput.UpgradePrepared(
            node.now, new PreparedUpgrade(CHANGE, new Position(Samples.TIMELINE, new Lsn(3)))));

    assertThat(node.drain(NodeEffect.ProposeUpgrade.class)).isEmpty();
    assertThat(starts()).isTrue();
  }

  @Test
  void afterTheProposalNothingStartsUnderTheOldLease() {
    stopsForTheUpgrade();
    node.take(new NodeInput.UpgradePrepared(node.now, PREPARED));
    assertThat(node.drain(NodeEffect.ProposeUpgrade.class))
        .containsExactly(new NodeEffect.ProposeUpgrade(new RecordChange.Upgrade(CHANGE, 5)));

    node.take(new NodeInput.OutageCanceled(node.now, "too late"));
    node.take(
        new NodeInput.UpgradeDecided(node.now, new ElectionEffect.Verdict.Unknown("no majority")));
    node.pass(Duration.ofSeconds(90));

    assertThat(starts()).isFalse();
  }

  @Test
  void aStoredUpgradeIsAdoptedOnlyOnceItIsKnownToBeChosen() {
    node.take(new NodeInput.UpgradePrepared(node.now, PREPARED));
    node.lease(new LeaseView.Vacant(Optional.of(NEW)));
    node.see(Samples.down(Instance.Shutdown.STANDBY));
    node.pass(Duration.ofSeconds(3));
    assertThat(node.drain(NodeEffect.ProposeUpgrade.class))
        .containsExactly(new NodeEffect.ProposeUpgrade(new RecordChange.Confirm()));

    chosenIn(7);
    assertThat(node.drain(NodeEffect.AdoptUpgrade.class))
        .as("the record of term 7 may differ")
        .isEmpty();
    node.lease(new LeaseView.Vacant(Optional.of(NEW.withoutLeader(7))));

    assertThat(node.drain(NodeEffect.AdoptUpgrade.class)).hasSize(1);
  }

  @Test
  void aHolderIsNotClonedInsteadOfAdopting() {
    node.take(new NodeInput.UpgradePrepared(node.now, PREPARED));
    node.members(Statuses.primary(B, new Endpoint("10.0.0.2", 5432), 4));
    node.lease(new LeaseView.Theirs(B, NEW.ledBy(7, B, 4)));

    node.see(Samples.down(Instance.Shutdown.STANDBY));

    assertThat(node.drain(NodeEffect.AdoptUpgrade.class)).hasSize(1);
    assertThat(starts()).isFalse();
  }

  @Test
  void aLaterPrimaryOfTheOldDataHasTheUpgradeDiscarded() {
    node.take(new NodeInput.UpgradePrepared(node.now, PREPARED));
    node.lease(new LeaseView.Theirs(B, OLD.ledBy(7, B, 4)));
    assertThat(node.drain(NodeEffect.DiscardUpgrade.class)).isEmpty();

    node.members(Statuses.primary(B, new Endpoint("10.0.0.2", 5432), 4));

    assertThat(node.drain(NodeEffect.DiscardUpgrade.class)).hasSize(1);
  }
}
