package dev.matriarch.protocol.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.store.key.StoreChange;
import dev.matriarch.protocol.store.key.StoreWrite;
import dev.matriarch.simulator.etcd.mutation.Mutant;
import dev.matriarch.simulator.etcd.mutation.StoreRule;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** The rules for etcd that random runs rarely need. Each script is unsafe only without its rule. */
class StoreMutationTest {
  private static final Duration STEP = Duration.ofMillis(100);

  /** A leader and a standby. */
  private static final class Scene {
    final StoreBench bench = new StoreBench();
    final StoreBench.Node leader;
    StoreBench.Node standby;

    Scene(Optional<StoreRule> off) {
      bench.mutant = new Mutant(off);
      leader = bench.starts("a", StoreBench.standby(1, 100));
      bench.untilLeads(leader);
      leader.promotes();
      leader.asks(new RecordChange.Identify(StoreBench.CLUSTER));
      standby = bench.starts("b", StoreBench.standby(2, 100));
      bench.passes(StoreBench.TTL);
    }

    void restartStandby() {
      standby = bench.starts("b", standby.local);
    }

    /** etcd revokes the lease of a leader that no member can reach. */
    void revokeLease() {
      bench.nodes.remove(leader.id);
      bench.store.revoke(leader.state.lease().orElseThrow().id());
    }

    int timelineWonBy(StoreBench.Node node) {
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
        StoreRule.HEIRS_WAIT,
        it -> {
          it.revokeLease();
          return it.leasesOverlap();
        });
  }

  @Test
  void aRestartedAgentWaitsForALeaseThatItHasNotSeen() {
    assertNeeded(
        StoreRule.FIRST_READING,
        it -> {
          it.revokeLease();
          it.restartStandby();
          return it.leasesOverlap();
        });
  }

  @Test
  void aSuccessorWaitsForALeaseThatWasRenewedWhileEtcdWasFull() {
    assertNeeded(
        StoreRule.WAIT_AFTER_FULL,
        it -> {
          it.bench.full = true;
          it.bench.passes(StoreBench.TTL.multipliedBy(2));
          it.revokeLease();
          it.bench.passes(STEP);
          it.bench.full = false;
          return it.leasesOverlap();
        });
  }

  @Test
  void anUnconfirmedRenewalDoesNotExtendTheLease() {
    assertNeeded(
        StoreRule.RENEWAL_CONFIRMED,
        it -> {
          it.leader.late = StoreBench.has(StoreChange.PutStatus.class);
          it.bench.passes(StoreBench.TTL.dividedBy(2));
          it.revokeLease();
          return it.leasesOverlap();
        });
  }

  @Test
  void theLeaseEndsBeforeThatOfAnEtcdWithAFasterClock() {
    assertNeeded(
        StoreRule.DRIFT,
        it -> {
          var end = it.bench.store.ends().get(it.leader.state.lease().orElseThrow().id());
          return it.leader
                  .until()
                  .plus(StoreBench.TTL.dividedBy(200))
                  .compareTo(Objects.requireNonNull(end))
              > 0;
        });
  }

  @Test
  void aLateRequestForTheKeyFailsAfterALeadersSignOfLife() {
    assertNeeded(
        StoreRule.STATUS_UNCHANGED,
        it -> {
          it.standby.late = StoreBench.has(StoreChange.PutLeader.class);
          it.revokeLease();
          it.bench.passes(StoreBench.TTL.multipliedBy(2));
          var status = it.bench.store.keys().status().value().orElseThrow();
          var _ =
              it.bench.store.write(
                  new StoreWrite(List.of(), List.of(new StoreChange.PutStatus(status))));
          return it.standby.arrives().stream().anyMatch(StoreWrite.Outcome.Done.class::isInstance);
        });
  }

  @Test
  void theTimelineOfAWinnerThatFailedAtOnceIsNotUsedAgain() {
    assertNeeded(
        StoreRule.TOLD_TIMELINE,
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
        StoreRule.HEARD_WITHOUT_STORE,
        it -> {
          it.leader.asks(
              new RecordChange.Configure(Map.of("failsafe_mode", true), StoreBench.TTL.toMillis()));
          it.bench.passes(StoreBench.TTL);
          it.leader.cutOff = true;
          it.bench.passes(StoreBench.TTL.multipliedBy(2));
          it.bench.nodes.remove(it.leader.id);
          return it.leasesOverlap();
        });
  }

  private static void assertNeeded(StoreRule rule, Predicate<Scene> isUnsafe) {
    assertThat(isUnsafe.test(new Scene(Optional.empty()))).as("with the rule").isFalse();
    assertThat(isUnsafe.test(new Scene(Optional.of(rule)))).as("without the rule").isTrue();
  }
}
