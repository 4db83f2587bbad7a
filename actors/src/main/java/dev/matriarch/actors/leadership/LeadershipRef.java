package dev.matriarch.actors.leadership;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.record.RecordChange;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Scheduler;
import org.apache.pekko.actor.typed.javadsl.AskPattern;

/**
 * A reference to the actor that accepts {@link LeadershipRequest}s, whatever its own protocol is.
 *
 * @param wrap converts a request to a message of that actor
 */
public record LeadershipRef<T>(ActorRef<T> actor, Function<LeadershipRequest, T> wrap) {
  public void tell(LeadershipRequest request) {
    actor.tell(wrap.apply(request));
  }

  /** Proposes a change of the cluster record. The result fails after {@code timeout}. */
  public CompletionStage<ElectionEffect.Verdict> propose(
      RecordChange change, Duration timeout, Scheduler scheduler) {
    return AskPattern.ask(
        actor, it -> wrap.apply(new LeadershipRequest.Change(change, it)), timeout, scheduler);
  }
}
