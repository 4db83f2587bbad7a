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

  /** Less than the TCP timeouts, which end a session even if HAProxy's checks have not. */
  private static final Duration BEFORE_TCP = Duration.ofSeconds(10);

  protected RoutedCluster cluster;
  protected TestCluster hosts;

  private final List<DriverLoad> loads = new ArrayList<>();
  private final List<DriverLoad> stopped = new ArrayList<>();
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
      stopApplications();
      repair();
      var primary = hosts.awaitPrimary();
      assertThat(stopped).flatMap(it -> it.faultyRows(primary)).isEmpty();
    } finally {
      stopped.clear();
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

  /** An application for each driver, which writes on this route. */
  protected final List<Application> writers(String route) {
    return each(
        List.of(Driver.values()), it -> cluster.writing(name(route, it), it, "--route=" + route));
  }

  protected final void run(List<Application> started) {
    loads.add(cluster.run(started));
  }

  /**
   * A pool that does not check idle connections, as that of pgx 4, can report one that a fault has
   * ended at any later time. So an event that must cause no error gets new applications.
   */
  protected final void stopApplications() {
    loads.forEach(DriverLoad::close);
    stopped.addAll(loads);
    loads.clear();
  }

  /**
   * Waits until every session works after the event, and prints what the applications got. None may
   * get a read-only error: it is not a connection error, so a pool would keep that connection.
   */
  protected final List<Experience> during(String title, Runnable event) {
    var from = Instant.now();
    try {
      event.run();
      loads.forEach(DriverLoad::awaitProgress);
      Await.pause(AFTERMATH);
      loads.forEach(DriverLoad::awaitProgress);
      var all = since(from);
      assertThat(all)
          .flatMap(Experience::errors)
          .noneMatch(it -> it.contains("read-only transaction"));
      return all;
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

  /** Asserts that HAProxy's checks have ended the sessions on a host, and not TCP's timeouts. */
  protected static void assertSessionsEndedWithTheHost(List<Experience> experiences) {
    assertThat(experiences)
        .as("the host had sessions")
        .anyMatch(it -> !it.errors().isEmpty())
        .as("HAProxy's checks ended them")
        .allMatch(it -> it.pause().compareTo(BEFORE_TCP) < 0);
  }

  /** Makes the hosts unreachable for this time. */
  protected final void interrupt(List<JvmNode> nodes, int milliseconds) {
    var reconnect = hosts.network().interrupt(nodes.stream().map(hosts::number).toList());
    Await.pause(Duration.ofMillis(milliseconds));
    reconnect.run();
  }

  /** Separates a standby from the other members, but not from HAProxy. */
  protected final void cutOff(JvmNode standby) {
    var network = hosts.network();
    var own = hosts.number(standby);
    for (var member : hosts.others(standby)) {
      var other = hosts.number(member);
      network.cutWay(own, other);
      network.cutWay(other, own);
      toRepair(() -> {
        network.openWay(own, other);
        network.openWay(other, own);
      });
    }
  }

  protected final void restartAgent(JvmNode node) {
    node.killAgent();
    node.start();
    cluster.awaitReady();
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

  protected final void repairAndAwait() {
    repair();
    cluster.awaitReady();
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
