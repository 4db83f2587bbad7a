package dev.matriarch.actors.upkeep;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import java.time.Duration;

/**
 * Keeps the agent's logins and disk writes out of the moment after a promotion, in which a standby
 * receives the new timeline's first segment and all commits wait for it.
 */
final class FirstCommits {
  private static final Duration TAKE = Duration.ofMillis(100);

  private FirstCommits() {}

  /** How long work should wait that no commit depends on. */
  static Duration delay(NodeState node, Duration now) {
    return node.postgres()
        .primarySince()
        .filter(_ -> node.sync().waitsFor().flatMap(it -> it.requested().waitsFor()).isPresent())
        .map(it -> it.plus(TAKE).minus(now))
        .filter(Duration::isPositive)
        .orElse(Duration.ZERO);
  }
}
