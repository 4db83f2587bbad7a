package dev.matriarch.simulator.election;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.world.Postgres;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("simulation")
class PinnedDataTest {
  private static final String PINNED = "pinned";
  private final ScriptedCluster cluster = new ScriptedCluster(false);
  private final List<ElectionHost> hosts = List.copyOf(cluster.world.hosts());

  PinnedDataTest() {
    cluster.world.pinnedData = Optional.of(PINNED);
  }

  static IntStream arrangements() {
    return IntStream.range(0, 18);
  }

  /** The other members are empty, or have stopped or running data with more WAL. */
  @ParameterizedTest
  @MethodSource("arrangements")
  void onlyThePinnedDataLeadsInAnyOrderOfStarts(int arrangement) {
    var owner = hosts.get(arrangement % 3);
    owner.postgres.has(Wal.initial(PINNED));
    if (arrangement % 2 == 0) {
      owner.postgres.startStandalone();
    }
    var others = cluster.others(owner);
    fill(others.getFirst(), arrangement / 3 % 3);
    fill(others.getLast(), arrangement / 9);
    var strangers = others.stream().filter(it -> it.postgres.wal.isPresent()).toList();
    var runs = strangers.stream().map(it -> it.postgres.run()).toList();

    for (var host : hosts) {
      host.start();
      cluster.pass(12_000_000);
      assertThat(others).allMatch(it -> it.lease().isEmpty());
    }

    assertThat(cluster.await(it -> it.postgres.isManagedPrimary())).isEqualTo(owner);
    assertThat(owner.disk.record().orElseThrow().systemIdentifier()).contains(PINNED);
    assertThat(strangers.stream().map(it -> it.postgres.run())).isEqualTo(runs);
  }

  private static void fill(ElectionHost host, int kind) {
    if (kind > 0) {
      host.postgres.has(Wal.initial(host.id + "'s own").grown(500));
    }
    if (kind > 1) {
      host.postgres.startStandalone();
    }
  }

  @Test
  void anAgentThatStopsBeforeTheAdoptionLeavesTheServerRunning() {
    var owner = hosts.getFirst();
    owner.postgres.has(Wal.initial(PINNED));
    owner.postgres.startStandalone();
    owner.start();
    cluster.pass(12_000_000);

    var exited = new AtomicBoolean();
    owner.agent.supervisor().stop(it -> it, () -> exited.set(true));
    cluster.pass(12_000_000);

    assertThat(exited).isTrue();
    assertThat(owner.postgres.phase).isEqualTo(Postgres.Phase.PRIMARY);
  }

  @Test
  void upgradedDataBootstrapsTheClusterAgainAfterTheLossOfAllVoterState() {
    hosts.getLast().postgres.provided(Wal.initial("upgraded"), true, 7);

    assertThat(cluster.settle()).isEqualTo(hosts.getLast());
  }

  @Test
  void theRecordOverridesAnOutdatedPin() {
    cluster.world.pinnedData = Optional.empty();
    var first = cluster.settle();
    cluster.world.pinnedData = Optional.of(PINNED);
    cluster.others(first).forEach(it -> it.restartAgent(1_000));
    cluster.pass(12_000_000);

    cluster.perform("crash " + first.id);

    assertThat(cluster.await(it -> it.postgres.isManagedPrimary())).isNotEqualTo(first);
  }
}
