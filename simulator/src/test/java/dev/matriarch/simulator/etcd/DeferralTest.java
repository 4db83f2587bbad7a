package dev.matriarch.simulator.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.simulator.world.Postgres;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A Patroni member goes first, and never takes the key. */
class DeferralTest {
  @Test
  void anotherStandbyFetchesItsWalAndIsPromoted() {
    LongStream.iterate(0, it -> it + 1)
        .mapToObj(seed -> EtcdWorld.drawn(seed, Optional.empty()))
        .filter(it -> it.setup.patroni() == 1 && it.setup.size() == 3 && it.setup.lost() == 0)
        .filter(it -> it.setup.timing().mode() == SyncMode.OFF)
        .limit(5)
        .forEach(DeferralTest::loseLeader);
  }

  private static void loseLeader(EtcdWorld world) {
    world.injectsFaults = false;
    world.service.begin();
    world.hosts().forEach(EtcdHost::start);
    var patroni = world.hosts().getFirst();
    var ours = world.hosts().subList(1, 3);
    patroni.abstains = true;
    await(
        world,
        "two standbys",
        () ->
            world.hosts().stream()
                    .filter(it -> it.postgres.replication.silence().isPresent())
                    .count()
                == 2);
    var leader = ours.stream().filter(it -> it.agent.leads()).findAny().orElseThrow();
    var behind = ours.stream().filter(it -> !it.equals(leader)).findAny().orElseThrow();
    behind.stalled = true;
    await(
        world, "WAL", () -> patroni.postgres.position().compareTo(behind.postgres.position()) > 0);

    leader.isKeptOff = true;
    leader.crash(1_000_000);
    behind.stalled = false;

    var held = patroni.postgres.wal.orElseThrow();
    await(world, "a primary", () -> behind.postgres.phase == Postgres.Phase.PRIMARY);
    assertThat(held.isPrefixOf(behind.postgres.wal.orElseThrow())).isTrue();
  }

  private static void await(EtcdWorld world, String what, BooleanSupplier condition) {
    for (var step = 0; !condition.getAsBoolean(); step++) {
      assertThat(step).as("steps until " + what).isLessThan(6000);
      world.time.runUntil(world.time.nowUs() + 10_000, world.referee::check);
    }
  }
}
