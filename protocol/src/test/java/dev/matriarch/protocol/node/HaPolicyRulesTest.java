package dev.matriarch.protocol.node;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Goal;
import dev.matriarch.protocol.node.state.HaView.GuardianDeadline;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.record.ClusterRecord;
import java.util.EnumSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Invariants of the policy, checked for every possible view. */
@Tag("simulation")
class HaPolicyRulesTest extends HaPolicySpace {
  @Test
  void onlyTheHolderOfTheLeaseBecomesPrimary() {
    everywhere(
        view -> !becomesPrimary(HaPolicy.decide(view)) || view.lease() instanceof LeaseView.Mine);
  }

  @Test
  void aPromotionRequiresTheGuardiansPermission() {
    everywhere(view ->
        !(HaPolicy.decide(view) instanceof Decision.Promote)
            || (view.guardianDeadline() instanceof GuardianDeadline.In(var left)
                && left.compareTo(PATIENT.promotionNeeds()) >= 0));
  }

  @Test
  void anIneligibleNodeNeverBecomesPrimary() {
    for (var lease : LEASES) {
      for (var instance : INSTANCES) {
        everyMood(
            view(instance, lease, HELD).obstructedBy("no watchdog"),
            it -> !becomesPrimary(HaPolicy.decide(it)));
      }
    }
  }

  @Test
  void aKilledServerThatHasNotExitedIsLeftAlone() {
    for (var lease : LEASES) {
      everyMood(
          view(new Instance.Killed(), lease, HELD),
          it ->
              it.busy().isPresent()
                  || (lease instanceof LeaseView.Mine
                      ? HaPolicy.decide(it) instanceof Decision.ReleaseLease
                      : HaPolicy.decide(it) instanceof Decision.Stay));
    }
  }

  @Test
  void aPrimaryWithoutALeaseStops() {
    everywhere(view ->
        !isPrimary(view.instance())
            || view.lease() instanceof LeaseView.Mine
            || stops(HaPolicy.decide(view))
            || view.busy().isPresent()
            || runsWithinItsFence(view)
            || isOfNoClusterYet(view)
            || isForeign(view)
            || view.lease() instanceof LeaseView.Loading);
  }

  @Test
  void aPrimaryStopsAtOnceWhereAnotherLeads() {
    everywhere(view ->
        !isPrimary(view.instance())
            || !(view.lease() instanceof LeaseView.Theirs)
            || view.busy().isPresent()
            || isOfNoClusterYet(view)
            || isForeign(view)
            || stops(HaPolicy.decide(view)));
  }

  @Test
  void anOperationThatCreatesAPrimaryIsStoppedWithoutLeaseAndDeadline() {
    everywhere(view ->
        view.busy()
                .filter(
                    EnumSet.of(Operation.PROMOTE, Operation.START_PRIMARY, Operation.INITDB)
                        ::contains)
                .isEmpty()
            || view.lease() instanceof LeaseView.Mine
            || runsWithinItsFence(view)
            || (HaPolicy.decide(view) instanceof Decision.Stop stop && stop.immediate()));
  }

  @Test
  void dataOfAnotherClusterIsLeftAlone() {
    everywhere(view ->
        !isForeign(view)
            || view.busy().isPresent()
            || HaPolicy.decide(view) instanceof Decision.Stay
            || HaPolicy.decide(view) instanceof Decision.ReleaseLease);
  }

  @Test
  void dataThatMayBeAnotherClustersIsNotStarted() {
    everywhere(view ->
        view.noClusterExists()
            || view.lease().known().flatMap(ClusterRecord::systemIdentifier).isPresent()
            || view.lease() instanceof LeaseView.Mine
            || !touchesData(HaPolicy.decide(view)));
  }

  @Test
  void theLeaseIsGivenUpOnlyWhilePostgresIsNotPrimary() {
    everywhere(view ->
        !(HaPolicy.decide(view) instanceof Decision.ReleaseLease)
            || (view.lease() instanceof LeaseView.Mine
                && (!isPrimary(view.instance()) || isForeign(view))));
  }

  @Test
  void dataIsReplacedOnlyFromALeaderThatIsReady() {
    everywhere(view ->
        switch (HaPolicy.decide(view)) {
          case Decision.Clone _, Decision.Rewind _ ->
              view.goal() instanceof Goal.Standby goal && goal.source().ready();
          case Decision.CloneFromBackup _ ->
              view.instance() instanceof Instance.Empty(_, _, var hasBackup, _)
                  && hasBackup
                  && view.lease() instanceof LeaseView.Vacant(var known)
                  && known.flatMap(ClusterRecord::systemIdentifier).isPresent();
          case Decision.Initialise _, Decision.Restore _ ->
              view.instance() instanceof Instance.Empty
                  && view.lease().known().flatMap(ClusterRecord::systemIdentifier).isEmpty();
          default -> true;
        });
  }

  @Test
  void oneOperationAtATime() {
    everywhere(view ->
        view.busy().isEmpty()
            || HaPolicy.decide(view).operation().filter(it -> it != Operation.STOP).isEmpty());
  }

  @Test
  void everyDecisionSaysWhy() {
    everywhere(view -> !HaPolicy.decide(view).because().isBlank());
  }

  @Test
  void aLeaderWithoutAKnownAddressIsNotFollowed() {
    everywhere(view -> {
      var decision = HaPolicy.decide(view);
      var follows =
          decision instanceof Decision.Follow
              || (decision instanceof Decision.StartStandby(var upstream, _)
                  && upstream.isPresent());
      return !follows || (view.goal() instanceof Goal.Standby goal && goal.source().addressed());
    });
  }
}
