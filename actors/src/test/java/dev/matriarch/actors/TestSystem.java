package dev.matriarch.actors;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.state.LocalMember;
import dev.matriarch.protocol.model.NodeId;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;

/** Actor systems for tests: the shipped configuration, without a network. */
public final class TestSystem {
  private static final Config LOCAL = ConfigFactory.parseString("pekko.actor.provider = local");

  private TestSystem() {}

  public static ActorTestKit create() {
    return ActorTestKit.create(LOCAL.withFallback(ConfigFactory.load()));
  }

  /** Timers stand still until the test moves the clock. */
  static ActorTestKit withManualTime() {
    return ActorTestKit.create(
        LOCAL.withFallback(ManualTime.config()).withFallback(ConfigFactory.load()));
  }

  /** The supervisor's node machine without an actor. It decides only when asked to. */
  public static DrivenNode node(NodeId self, Set<NodeId> members, Map<String, Object> config) {
    return new DrivenNode(
        Supervisor.MACHINE, new LocalMember(self, false, members, config, false), false);
  }
}
