package dev.matriarch.multijvm.bench.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.cluster.VirtualIp;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ClientsResultsTest {
  private final ClientsResults results = new ClientsResults(Duration.ofSeconds(2));

  @ParameterizedTest
  @CsvSource({
    "MATRIARCH, SWITCHOVER, HAPROXY,    2, 0, false, true",
    "MATRIARCH, SWITCHOVER, PGBOUNCER,  1, 0, false, false",
    "MATRIARCH, DEAD_HOST,  PGBOUNCER,  1, 0, false, true",
    "MATRIARCH, DEAD_HOST,  LIBPQ,      1, 1, false, false",
    "MATRIARCH, DEAD_HOST,  VIRTUAL_IP, 1, 0, true,  false",
    "PATRONI,   SWITCHOVER, PGBOUNCER,  1, 1, true,  true",
  })
  void theGoalsApplyToMatriarch(
      Product product,
      Event event,
      Route route,
      int errors,
      int lost,
      boolean twice,
      boolean good) {
    var seen = new ClientsResults.Seen(route, Duration.ofMillis(400), errors, lost);
    results.add(
        new ClientsResults.Run(
            product, event, List.of(seen), Optional.of(new AddressMove(Duration.ZERO, twice))));

    assertThat(results.good()).isEqualTo(good);
  }

  @Test
  void aDeadHostIsJudgedByTheMedianAndShownBesidePatroni() {
    addDeadHost(Product.PATRONI, 20_000);
    addDeadHost(Product.MATRIARCH, 2400);
    addDeadHost(Product.MATRIARCH, 3000);

    assertThat(results.good()).isTrue();
    assertThat(results.text().replaceAll(" +", " "))
        .contains(
            "| route | dead host | dead host with Patroni |", "| HAProxy | 2700 / 3000 | 20000 |");

    addDeadHost(Product.MATRIARCH, 2701);

    assertThat(results.good()).isFalse();
  }

  private void addDeadHost(Product product, int pause) {
    var seen = new ClientsResults.Seen(Route.HAPROXY, Duration.ofMillis(pause), 1, 0);
    results.add(new ClientsResults.Run(product, Event.DEAD_HOST, List.of(seen), Optional.empty()));
  }

  @Test
  void oneSlowTransactionFailsTheSeries() {
    results.add(new ClientsResults.Series(20, 100, 0, Duration.ofMillis(601), 0));
    results.add(new ClientsResults.Series(30, 100, 0, Duration.ofMillis(400), 0));

    assertThat(results.good()).isFalse();
    assertThat(results.text()).contains("50 switchovers", "601 (missed)");
  }

  @Test
  void anAddressIsAbsentUntilAHostHasItAgain() {
    var changes = List.of(change(0, 1), change(100), change(130, 2), change(500, 2, 3));

    assertThat(AddressMove.of(changes)).isEqualTo(new AddressMove(Duration.ofNanos(30), true));
  }

  private static VirtualIp.Change change(long nanos, Integer... hosts) {
    return new VirtualIp.Change(nanos, VirtualIp.IPV4, List.of(hosts));
  }
}
