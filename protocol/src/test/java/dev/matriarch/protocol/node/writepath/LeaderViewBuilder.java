package dev.matriarch.protocol.node.writepath;

import static dev.matriarch.protocol.node.HaPolicySpace.OTHER;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.WritePathVerdict;
import dev.matriarch.protocol.postgres.WalDiskState;
import dev.matriarch.protocol.postgres.WritePath;
import dev.matriarch.protocol.postgres.WritePath.Fault;
import dev.matriarch.protocol.postgres.WritePath.OnDiskFull;
import java.time.Duration;
import java.util.Optional;

/**
 * Builds views of a leader's write path. By default the leader is healthy and has led for a long
 * time, and a member whose disk is full could take over.
 */
public final class LeaderViewBuilder {
  public static final NodeId THIRD = new NodeId("c");
  public static final Duration TIMEOUT = Duration.ofSeconds(10);
  public static final Duration START = Duration.ofMinutes(5);
  static final Duration LEADS_AT_LEAST = Duration.ofSeconds(90);
  static final Duration LONG = Duration.ofHours(1);

  public Duration timeout = TIMEOUT;
  boolean paused;
  OnDiskFull onDiskFull = OnDiskFull.HAND_OVER;
  WritePath path = new WritePath.Unknown();
  WalDiskState room = WalDiskState.AVAILABLE;
  int crashes;
  public Optional<Duration> down = Optional.empty();
  public Duration startTimeout = START;
  Duration ledFor = LONG;
  Optional<NodeId> successor = Optional.of(OTHER);
  Optional<NodeId> roomy = Optional.empty();

  static LeaderViewBuilder failing(Fault fault, Duration lasting) {
    var made = new LeaderViewBuilder();
    made.path = new WritePath.Failing(fault, lasting, "it hangs");
    return made;
  }

  public static LeaderViewBuilder down(Duration lasting) {
    var made = new LeaderViewBuilder();
    made.crashes = 1;
    made.down = Optional.of(lasting);
    return made;
  }

  public LeaderViewBuilder full(OnDiskFull policy, Optional<NodeId> whoHasRoom) {
    room = WalDiskState.FULL;
    onDiskFull = policy;
    roomy = whoHasRoom;
    return this;
  }

  public LeaderViewBuilder alone() {
    successor = Optional.empty();
    return this;
  }

  public WritePathVerdict judge() {
    return WritePathRules.judge(
        new WritePathRules.View(
            timeout,
            paused,
            onDiskFull,
            LEADS_AT_LEAST,
            path,
            room,
            crashes,
            down,
            startTimeout,
            ledFor,
            successor,
            roomy));
  }
}
