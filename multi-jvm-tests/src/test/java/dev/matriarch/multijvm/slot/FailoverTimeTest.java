package dev.matriarch.multijvm.slot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.Subscriber;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.trial.Trial;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * What a logical consumer adds to the time from a crash of the leader to the next commit.
 *
 * <p>A failover keeps two CPUs busy, so its time follows the speed of the machine. Short series
 * with and without a subscriber alternate, so that a slow period affects both.
 */
@Tag("timing-slots")
class FailoverTimeTest {
  /** With a standard deviation of 140 ms, the difference of two means of 16 has one of 50 ms. */
  private static final int SERIES = 8;

  private static final int ROUNDS = 2;
  private static final String LOGICAL_SLOTS =
      "SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'logical'";

  @Test
  void aSubscriberDelaysAFailoverByAtMostAFifthOfASecond() {
    var programs = PostgresPrograms.of(18);
    var without = new ArrayList<Long>();
    var with = new ArrayList<Long>();
    try (var cluster = SlotCluster.of("failover-time-with-slot", programs)) {
      SlotCluster.start(cluster);
      var subscriber = new Subscriber(cluster, programs);
      var primary = SlotCluster.primary(cluster, "postgres", NodeFile.PASSWORD);
      for (var series = 0; series < SERIES; series++) {
        try (var trial = Trial.on(cluster)) {
          without.addAll(times(cluster, trial, () -> SlotCluster.whole(cluster)));
          subscriber.subscribe(primary, "failover = true");
          with.addAll(times(cluster, trial, () -> awaitSlot(cluster, subscriber)));
          trial.verify();
        }
        subscriber.assertEquals(cluster.leader());
        subscriber.unsubscribe();
        cluster.await(
            "the removal of the slot from all members",
            TestCluster.TIMEOUT,
            () -> cluster.nodes().stream().allMatch(it -> it.query(LOGICAL_SLOTS).isEmpty()));
      }
      System.out.printf("failovers in ms: %s without a subscriber, %s with one%n", without, with);
      assertThat(mean(with)).isLessThanOrEqualTo(mean(without) + 200);
    }
  }

  private static JvmNode awaitSlot(TestCluster cluster, Subscriber subscriber) {
    subscriber.awaitRowsOf(SlotCluster.whole(cluster));
    return SlotCluster.awaitReady(cluster, Subscriber.SLOT);
  }

  private static double mean(List<Long> times) {
    return times.stream().mapToLong(Long::longValue).average().orElseThrow();
  }

  /** In milliseconds. */
  private static List<Long> times(TestCluster cluster, Trial trial, Supplier<JvmNode> settled) {
    var times = new ArrayList<Long>();
    for (var round = 0; round < ROUNDS; round++) {
      var leader = settled.get();
      // A restarted agent does not vote for the length of a lease.
      Await.pause(Duration.ofSeconds(6));
      var others = cluster.others(leader);
      var crashed = System.nanoTime();
      leader.crash();
      cluster.await(
          "a row",
          TestCluster.TIMEOUT,
          () -> trial.writes().firstSince(others, crashed).isPresent());
      times.add(
          Duration.ofNanos(
                  trial.writes().firstSince(others, crashed).orElseThrow().acknowledged() - crashed)
              .toMillis());
      leader.start();
    }
    SlotCluster.whole(cluster);
    return times;
  }
}
