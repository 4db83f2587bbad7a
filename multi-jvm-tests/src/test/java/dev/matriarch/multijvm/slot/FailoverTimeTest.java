package dev.matriarch.multijvm.slot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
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

/** What a logical consumer adds to the time from a crash of the leader to the next commit. */
@Tag("timing-cluster")
class FailoverTimeTest {
  private static final int ROUNDS = 7;

  @Test
  void aSubscriberDelaysAFailoverByAtMostAFifthOfASecond() {
    var programs = PostgresPrograms.of(18);
    try (var cluster = SlotCluster.of("failover-time-with-slot", programs)) {
      SlotCluster.start(cluster);
      try (var trial = Trial.on(cluster)) {
        var without = times(cluster, trial, () -> SlotCluster.whole(cluster));
        var subscriber = SlotCluster.subscriber(cluster, programs, "failover = true");
        var with =
            times(
                cluster,
                trial,
                () -> {
                  subscriber.awaitRowsOf(SlotCluster.whole(cluster));
                  return SlotCluster.awaitReady(cluster, Subscriber.SLOT);
                });
        System.out.printf("failovers in ms: %s without a subscriber, %s with one%n", without, with);
        assertThat(with.get(ROUNDS / 2)).isLessThanOrEqualTo(without.get(ROUNDS / 2) + 200);
        trial.verify();
        subscriber.assertEquals(cluster.leader());
      }
    }
  }

  /** In milliseconds, sorted. */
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
    return times.stream().sorted().toList();
  }
}
