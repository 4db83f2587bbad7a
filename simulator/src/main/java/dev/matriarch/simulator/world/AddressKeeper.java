package dev.matriarch.simulator.world;

import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.ClientMark;
import dev.matriarch.simulator.mutation.Mutation;

/**
 * Models the process that holds the virtual IP on one host. It outlives the agent, and acts with a
 * small delay.
 */
final class AddressKeeper {
  private static final long LATE_US = 50_000;

  private final Host host;
  private final World<?> world;
  private long untilUs;

  AddressKeeper(Host host) {
    this.host = host;
    world = host.world;
  }

  boolean has() {
    return world.time.nowUs() < untilUs;
  }

  void reset() {
    untilUs = 0;
  }

  void perform(NodeEffect.OnAddress order, Supervisor supervisor) {
    var nowUs = world.time.nowUs();
    switch (order) {
      case NodeEffect.HoldAddress(var until) -> {
        var leftUs = host.clock.untilUs(until, nowUs);
        if (leftUs > 0 || has()) {
          take(nowUs + Math.max(0, leftUs) + LATE_US);
        }
      }
      case NodeEffect.KeepAddress() -> take(Long.MAX_VALUE);
      case NodeEffect.DropAddress() -> untilUs = Math.min(untilUs, nowUs + 4 * LATE_US);
      case NodeEffect.AwaitAddressGone(var since) -> {
        if (has() && world.mutation != Mutation.RELEASED_WITH_THE_ADDRESS) {
          host.agent().later(10_000, () -> perform(order, supervisor));
        } else {
          supervisor.later(0, now -> new NodeInput.AddressGone(now, since));
        }
      }
    }
  }

  private void take(long endUs) {
    if (!has()) {
      world.marks.reached(ClientMark.ADDRESS_TAKEN);
      host.note(() -> "takes the virtual IP");
      // After a forced failover in a pause, the old leader keeps it until it hears of that.
      world.clients.keepers.values().stream()
          .filter(it -> it.has() && !it.isUnbound())
          .forEach(it -> {
            throw new Violation(
                "%s and %s both have the virtual IP".formatted(it.host.id, host.id));
          });
    }
    untilUs = endUs;
  }

  private boolean isUnbound() {
    return untilUs == Long.MAX_VALUE;
  }
}
