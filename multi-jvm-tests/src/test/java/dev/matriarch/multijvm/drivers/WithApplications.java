package dev.matriarch.multijvm.drivers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Gatherers;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;

/**
 * Tests that share a cluster. Each starts its own applications, because a pool keeps its
 * connections away from a host that has been dead.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class WithApplications {
  /** Longer than HAProxy's checks and TCP's retransmissions take to react to an event. */
  private static final Duration AFTERMATH = Duration.ofMillis(2500);

  protected RoutedCluster cluster;
  protected TestCluster hosts;

  private final List<DriverLoad> loads = new ArrayList<>();
  private final List<Runnable> repairs = new ArrayList<>();
  private final AtomicInteger applications = new AtomicInteger();

  protected abstract RoutedCluster createCluster();

  @BeforeAll
  void start() {
    cluster = createCluster();
    hosts = cluster.hosts();
  }

  @BeforeEach
  void awaitReady() {
    cluster.awaitReady();
  }

  @AfterEach
  void checkTheRows() {
    try {
      loads.forEach(DriverLoad::close);
      repair();
      var primary = hosts.awaitPrimary();
      assertThat(loads).flatMap(it -> it.faultyRows(primary)).isEmpty();
    } finally {
      loads.clear();
    }
  }

  @AfterAll
  void end() {
    if (cluster != null) {
      cluster.close();
    }
  }

  /** A name that no other application of this cluster has, such as {@code pooled-pgx-7}. */
  protected final String name(String route, Driver driver) {
    return "%s-%s-%d".formatted(route, driver.option(), applications.incrementAndGet());
  }

  /** Makes the applications concurrently, because each may have to run {@code dsn}. */
  protected static <T> List<Application> each(List<T> all, Function<T, Application> make) {
    return all.stream().gather(Gatherers.mapConcurrent(all.size(), make)).toList();
  }

  protected final DriverLoad run(List<Application> started) {
    loads.add(cluster.run(started));
    return loads.getLast();
  }

  /** Waits until every session works after the event, and prints what the applications got. */
  protected final List<Experience> during(String title, Runnable event) {
    var from = Instant.now();
    try {
      event.run();
      loads.forEach(DriverLoad::awaitProgress);
      Await.pause(AFTERMATH);
      loads.forEach(DriverLoad::awaitProgress);
      return since(from);
    } finally {
      System.out.printf("%s, %s, from %s:%n", hosts.logs().getFileName(), title, from);
      since(from).forEach(it -> System.out.println("  " + it));
    }
  }

  private List<Experience> since(Instant from) {
    return loads.stream().flatMap(it -> it.since(from).stream()).toList();
  }

  /** The applications whose names begin like this; there must be one. */
  protected static List<Experience> on(String route, List<Experience> all) {
    var found = all.stream().filter(it -> it.application().name().startsWith(route)).toList();
    assertThat(found).isNotEmpty();
    return found;
  }

  protected static void assertNoError(List<Experience> experiences) {
    assertThat(experiences)
        .filteredOn(it -> !it.errors().isEmpty())
        .as("applications with errors")
        .isEmpty();
  }

  /** Registers what undoes a fault, so that the next test does not inherit it. */
  protected final void toRepair(Runnable repair) {
    repairs.add(repair);
  }

  /** Undoes the faults, the latest first. */
  protected final void repair() {
    while (!repairs.isEmpty()) {
      repairs.removeLast().run();
    }
  }

  protected final void powerOff(JvmNode node) {
    hosts.powerOff(node);
    toRepair(() -> cluster.powerOn(node));
  }

  protected final void switchOver() {
    hosts.leader().operate("switchover", "--force");
    cluster.awaitReady();
  }

  /** The member that is listed first, in HAProxy's file and in host lists, as the leader. */
  protected final JvmNode firstAsLeader() {
    var first = hosts.node(1);
    if (!hosts.leader().equals(first)) {
      first.operate("switchover", "--force", "--candidate", first.name());
      assertThat(cluster.awaitReady()).isEqualTo(first);
    }
    return first;
  }

  protected final JvmNode firstAsStandby() {
    if (hosts.leader().equals(hosts.node(1))) {
      switchOver();
    }
    return hosts.node(1);
  }
}
