package dev.matriarch.protocol.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.simulator.etcd.mutation.EtcdRule;
import dev.matriarch.simulator.etcd.mutation.Mutant;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** The rules for etcd that random runs rarely need. Each script is unsafe only without its rule. */
class EtcdMutationTest {
  private static final Duration STEP = Duration.ofMillis(100);

  /** A leader and a standby. */
  private static final class Scene {
    final EtcdBench bench = new EtcdBench();
    final EtcdBench.Node leader;
    EtcdBench.Node standby;

    Scene(Optional<EtcdRule> off) {
      bench.mutant = new Mutant(off);
      leader = bench.starts("a", EtcdBench.standby(1, 100));
      bench.untilLeads(leader);
      leader.promotes();
      leader.asks(new RecordChange.Identify(EtcdBench.CLUSTER));
      standby = bench.starts("b", EtcdBench.standby(2, 100));
      bench.passes(EtcdBench.TTL);
    }

    void restartStandby() {
      standby = bench.starts("b", standby.local);
    }

    /** etcd revokes the lease of a leader that no member can reach. */
    void revokeLease() {
      bench.nodes.remove(leader.id);
      bench.store.revoke(leader.state.lease().orElseThrow().id());
    }

    int timelineWonBy(EtcdBench.Node node) {
      bench.untilLeads(node);
      return node.machine.view(node.state, bench.now).known().orElseThrow().timeline();
    }

    boolean leasesOverlap() {
      bench.untilLeads(standby);
      return leader.leads();
    }
  }

  @Test
  void aSuccessorWaitsForARevokedLease() {
    assertNeeded(
        EtcdRule.HEIRS_WAIT,
        it -> {
          it.revokeLease();
          return it.leasesOverlap();
        });
  }

  @Test
  void aRestartedAgentWaitsForALeaseThatItHasNotSeen() {
    assertNeeded(
        EtcdRule.FIRST_READING,
        it -> {
          it.revokeLease();
          it.restartStandby();
          return it.leasesOverlap();
        });
  }

  @Test
  void aSuccessorWaitsForALeaseThatWasRenewedWhileEtcdWasFull() {
    assertNeeded(
        EtcdRule.WAIT_AFTER_FULL,
        it -> {
          it.bench.full = true;
          it.bench.passes(EtcdBench.TTL.multipliedBy(2));
          it.revokeLease();
          it.bench.passes(STEP);
          it.bench.full = false;
          return it.leasesOverlap();
        });
  }

  @Test
  void anUnconfirmedRenewalDoesNotExtendTheLease() {
    assertNeeded(
        EtcdRule.RENEWAL_CONFIRMED,
        it -> {
          it.leader.late = EtcdBench.has(EtcdChange.PutStatus.class);
          it.bench.passes(EtcdBench.TTL.dividedBy(2));
          it.revokeLease();
          return it.leasesOverlap();
        });
  }

  @Test
  void theLeaseEndsBeforeThatOfAnEtcdWithAFasterClock() {
    assertNeeded(
        EtcdRule.DRIFT,
        it -> {
          var end = it.bench.store.ends().get(it.leader.state.lease().orElseThrow().id());
          return it.leader
                  .until()
                  .plus(EtcdBench.TTL.dividedBy(200))
                  .compareTo(Objects.requireNonNull(end))
              > 0;
        });
  }

  @Test
  void aLateRequestForTheKeyFailsAfterALeadersSignOfLife() {
    assertNeeded(
        EtcdRule.STATUS_UNCHANGED,
        it -> {
          it.standby.late = EtcdBench.has(EtcdChange.PutLeader.class);
          it.revokeLease();
          it.bench.passes(EtcdBench.TTL.multipliedBy(2));
          var status = it.bench.store.keys().status().value().orElseThrow();
          var _ =
              it.bench.store.write(
                  new EtcdWrite(List.of(), List.of(new EtcdChange.PutStatus(status))));
          return it.standby.arrives().stream().anyMatch(EtcdWrite.Outcome.Done.class::isInstance);
        });
  }

  @Test
  void theTimelineOfAWinnerThatFailedAtOnceIsNotUsedAgain() {
    assertNeeded(
        EtcdRule.TOLD_TIMELINE,
        it -> {
          it.revokeLease();
          var first = it.timelineWonBy(it.standby);
          it.bench.nodes.remove(it.standby.id);
          return it.timelineWonBy(it.bench.starts("c", it.standby.local)) == first;
        });
  }

  @Test
  void aSuccessorWaitsForALeaderThatWasRunningWithoutEtcd() {
    assertNeeded(
        EtcdRule.HEARD_WITHOUT_STORE,
        it -> {
          it.leader.asks(
              new RecordChange.Configure(Map.of("failsafe_mode", true), EtcdBench.TTL.toMillis()));
          it.bench.passes(EtcdBench.TTL);
          it.leader.cutOff = true;
          it.bench.passes(EtcdBench.TTL.multipliedBy(2));
          it.bench.nodes.remove(it.leader.id);
          return it.leasesOverlap();
        });
  }

  private static void assertNeeded(EtcdRule rule, Predicate<Scene> isUnsafe) {
    assertThat(isUnsafe.test(new Scene(Optional.empty()))).as("with the rule").isFalse();
    assertThat(isUnsafe.test(new Scene(Optional.of(rule)))).as("without the rule").isTrue();
  }
}
