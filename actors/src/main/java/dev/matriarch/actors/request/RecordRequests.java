package dev.matriarch.actors.request;

import dev.matriarch.actors.leadership.LeadershipRef;
import dev.matriarch.actors.link.AddressBook;
import dev.matriarch.actors.settings.ClusterTrial;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.MemberRequest;
import dev.matriarch.protocol.operator.request.SettingsRequest;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Scheduler;

/** Carries out an operator's changes of the cluster record. Replies may come on any thread. */
public record RecordRequests(
    Optional<PostgresHost> host,
    AddressBook book,
    Supplier<Set<NodeId>> certified,
    LeadershipRef<?> election,
    Supplier<Optional<NodeView>> view,
    Scheduler scheduler,
    ClusterTrial.Others trials) {

  public void configure(SettingsRequest request, Consumer<OperatorAnswer> reply) {
    view.get()
        .flatMap(NodeView::record)
        .ifPresentOrElse(
            it ->
                new SettingsWork(host, election, view, scheduler, trials)
                    .carryOut(it, request, reply),
            () -> reply.accept(OperatorAnswer.agentIsStarting()));
  }

  public void remove(NodeId member, Duration timeout, Consumer<OperatorAnswer> reply) {
    onMembers(timeout, reply, it -> it.remove(member, reply));
  }

  public void change(MemberRequest request, Duration timeout, Consumer<OperatorAnswer> reply) {
    onMembers(timeout, reply, it -> it.change(request, reply));
  }

  private void onMembers(
      Duration timeout, Consumer<OperatorAnswer> reply, Consumer<MemberRequests> request) {
    BiConsumer<RecordChange, Consumer<ElectionEffect.Verdict>> propose =
        (change, then) -> {
          var _ =
              election
                  .propose(change, timeout, scheduler)
                  .exceptionally(_ -> new ElectionEffect.Verdict.Unknown("no response"))
                  .thenAccept(then);
        };
    var known = view.get();
    if (known.isEmpty()) {
      reply.accept(OperatorAnswer.agentIsStarting());
      return;
    }
    Request.CHANGE_MEMBERS
        .refusal(known.get().mode())
        .map(OperatorAnswer::notPossible)
        .ifPresentOrElse(
            reply,
            () -> request.accept(new MemberRequests(book, known.get(), certified.get(), propose)));
  }
}
