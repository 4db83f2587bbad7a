package dev.matriarch.simulator.world;

import dev.matriarch.simulator.basis.Program;

/** Messages between two parts of an agent arrive late, but in order. */
final class Mailbox {
  private final World<?> world;
  private final Program agent;
  private long lastUs;

  Mailbox(Host host) {
    world = host.world;
    agent = host.agent();
  }

  void send(Runnable delivery) {
    var now = world.time.nowUs();
    lastUs = Math.max(lastUs + 1, now + world.delayUs(3_000, 0.03, 200_000));
    agent.later(lastUs - now, delivery);
  }
}
