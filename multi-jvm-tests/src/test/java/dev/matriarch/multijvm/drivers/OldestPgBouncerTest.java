package dev.matriarch.multijvm.drivers;

import org.junit.jupiter.api.Tag;

@Tag("drivers")
class OldestPgBouncerTest extends RecommendedRoute {
  @Override
  protected RoutedCluster createCluster() {
    return RoutedCluster.start("drivers-oldest-pgbouncer", "1.18");
  }
}
