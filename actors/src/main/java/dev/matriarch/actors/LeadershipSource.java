package dev.matriarch.actors;

import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.store.key.StoreWrite;
import dev.matriarch.protocol.store.state.StoreState;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;

/** Decides on leadership in place of the built-in election, and distributes the members' status. */
public interface LeadershipSource {
  /**
   * The actor that does so.
   *
   * @param exit receives each state of the store, before the listeners receive what follows from it
   * @return accepts {@link Election.Request}, {@link Members.Publish}, a {@link SwitchoverRequest}
   *     for the leader, and a {@link StoreWrite}
   */
  Behavior<Object> begin(
      AgentSettings settings, Node.Listeners listeners, ActorRef<StoreState> exit);
}
