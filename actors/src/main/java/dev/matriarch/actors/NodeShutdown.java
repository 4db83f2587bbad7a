package dev.matriarch.actors;

import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.state.request.AgentStop;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * The behavior of a {@link Node} that is shutting down: it waits until PostgreSQL has stopped, and
 * then briefly for a new leader.
 *
 * @param onLeadership passes a change of leadership on, as while the node was running
 * @param onMembers likewise for the members' status
 */
record NodeShutdown(
    ActorContext<Node.Command> context,
    Function<ElectionView, Behavior<Node.Command>> onLeadership,
    Function<Members.Heard, Behavior<Node.Command>> onMembers,
    BooleanSupplier anotherLeads) {
  private static final Duration NEW_LEADER_TIMEOUT = Duration.ofSeconds(1);

  /** To be called once the supervisor has been asked to stop PostgreSQL. */
  Behavior<Node.Command> begin(AgentSettings settings) {
    var timeout =
        AgentStop.exitLimit(
            settings.postgresql().map(PostgresSettings::pgCtlTimeout).orElse(Duration.ZERO));
    context.scheduleOnce(timeout, context.getSelf(), new Node.StopTimedOut());
    return Node.receive(
        this::whileStopping,
        failed -> {
          context
              .getLog()
              .error(
                  "the internal component \"{}\" has failed; PostgreSQL may still be running",
                  failed);
          return Behaviors.stopped();
        });
  }

  private Behavior<Node.Command> whileStopping(Node.Command command) {
    return switch (command) {
      case Node.LeadershipChanged(var view) -> onLeadership.apply(view);
      case Node.MembersChanged(var heard) -> onMembers.apply(heard);
      case Node.PostgresLeft(var runsOn) when runsOn ->
          exit("PostgreSQL keeps running: the cluster is paused, or has not adopted it yet");
      case Node.PostgresLeft _ -> {
        context.getLog().info("PostgreSQL is stopped");
        yield anotherLeads.getAsBoolean() ? Behaviors.stopped() : awaitNewLeader();
      }
      case Node.StopTimedOut() -> {
        context.getLog().error("could not stop PostgreSQL in time; the agent exits anyway");
        yield Behaviors.stopped();
      }
      case Node.Won _,
          Node.Shutdown(),
          Node.RestartActors _,
          Node.RestartIfIdle _,
          Node.RestartPostponed _,
          Node.NoLeaderElected(),
          Node.Ask _,
          Node.Rotate _,
          Node.IsIdle _,
          Node.WarmUpElection(),
          Node.Reloaded() ->
          Behaviors.same();
    };
  }

  /**
   * The release of the lease must reach the others before the transport closes, and the next leader
   * may need this node's vote. Otherwise there is no leader until the lease expires.
   */
  private Behavior<Node.Command> awaitNewLeader() {
    context.scheduleOnce(NEW_LEADER_TIMEOUT, context.getSelf(), new Node.NoLeaderElected());
    return Node.receive(this::whileAwaitingLeader, _ -> Behaviors.stopped());
  }

  private Behavior<Node.Command> whileAwaitingLeader(Node.Command command) {
    if (command instanceof Node.LeadershipChanged(var view)
        && view.lease() instanceof LeaseView.Theirs theirs) {
      return exit(theirs.leader() + " is the new leader; the agent exits");
    }
    return command instanceof Node.NoLeaderElected
        ? exit("no new leader has been elected yet; the agent exits")
        : Behaviors.same();
  }

  private Behavior<Node.Command> exit(String message) {
    context.getLog().info(message);
    return Behaviors.stopped();
  }
}
