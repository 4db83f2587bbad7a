package dev.matriarch.actors.etcd;

import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.etcd.EtcdReport;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;

/** Decides on leadership in place of the built-in election, and distributes the members' status. */
public interface LeadershipSource {
  /**
   * What the etcd actor needs of the rest of the agent.
   *
   * @param operator carries out a switchover that was requested through etcd
   * @param view the member's current state
   * @param report is set to what the REST API shows about etcd
   */
  record NodeAccess(
      BiConsumer<SwitchoverRequest, ActorRef<OperatorAnswer>> operator,
      Latest<Optional<NodeView>> view,
      Latest<Optional<EtcdReport>> report) {}

  /** Creates the actor that talks to etcd. */
  Behavior<EtcdElection.Command> begin(AgentSettings settings, EtcdElection.Surroundings with);
}
