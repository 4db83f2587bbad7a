package dev.matriarch.actors;

import dev.matriarch.actors.replacement.DataAcceptance;
import dev.matriarch.actors.replacement.OwnAgent;
import dev.matriarch.actors.restore.Restores;
import dev.matriarch.actors.upgrade.PeerCall;
import dev.matriarch.actors.upgrade.UpgradeLinks;
import dev.matriarch.actors.upgrade.Upgrades;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.AcceptDataRequest;
import dev.matriarch.protocol.operator.request.RestoreRequest;
import dev.matriarch.protocol.operator.request.UpgradeRequest;
import dev.matriarch.protocol.procedure.Action;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.AskPattern;

/**
 * Passes the requests that replace the cluster's data to the work that they begin: {@code
 * accept-data}, {@code restore} and {@code upgrade}. Used only by the {@link Operator}.
 */
final class DataRequests {
  private static final Duration OWN_REQUEST_TIMEOUT = Duration.ofMinutes(10);

  private final Operator.Surroundings with;
  private final DataAcceptance acceptance;

  /** Both are absent on a witness. */
  private final Optional<Restores> restores;

  private final Optional<Upgrades> upgrades;

  /** An answer to a call of an earlier agent must not be taken for one of this. */
  private final AtomicLong nextCall = new AtomicLong(-HostClock.bootNanos());

  private final Map<Long, CompletableFuture<OperatorAnswer>> calls = new ConcurrentHashMap<>();

  DataRequests(ActorContext<Operator.Command> context, Operator.Surroundings with) {
    this.with = with;
    var self = context.getSelf();
    var scheduler = context.getSystem().scheduler();
    var agent =
        new OwnAgent(
            request ->
                AskPattern.<Operator.Command, OperatorAnswer>ask(
                    self, it -> new Operator.Ask(request, it), OWN_REQUEST_TIMEOUT, scheduler),
            this::askNode,
            made -> with.supervisor().tell(new Supervisor.Input(made)),
            with.view()::get);
    var links = new UpgradeLinks(agent, (member, call) -> send(self, member, call));
    acceptance = new DataAcceptance(with.host(), agent);
    restores = with.host().map(it -> new Restores(it, agent, links));
    upgrades = with.host().map(it -> new Upgrades(it, links));
  }

  private CompletableFuture<OperatorAnswer> send(
      ActorRef<Operator.Command> self, NodeId member, PeerCall call) {
    var id = nextCall.decrementAndGet();
    var answer = new CompletableFuture<OperatorAnswer>();
    calls.put(id, answer);
    var _ = answer.whenComplete((_, _) -> calls.remove(id));
    var agent = member.equals(with.self()) ? Optional.of(self) : with.peers().of(member);
    agent.ifPresent(it -> it.tell(new Operator.ForwardedUpgrade(id, with.self(), call)));
    return answer;
  }

  /** The IDs of calls are negative, and those of the operator's own requests are not. */
  void answered(long id, OperatorAnswer answer) {
    Optional.ofNullable(calls.get(id)).ifPresent(it -> it.complete(answer));
  }

  private CompletableFuture<OperatorAnswer> askNode(Action.NodeRequest request) {
    var answer = new CompletableFuture<OperatorAnswer>();
    with.supervisor().tell(new Supervisor.Request(request, answer::complete));
    return answer;
  }

  /** Continues the work of an earlier agent, once the record is known. */
  void resume() {
    restores.ifPresent(Restores::resume);
    upgrades.ifPresent(Upgrades::resume);
  }

  void close() {
    restores.ifPresent(Restores::close);
    upgrades.ifPresent(Upgrades::close);
  }

  void take(AcceptDataRequest request, Consumer<OperatorAnswer> reply) {
    with.view()
        .get()
        .ifPresentOrElse(
            it -> acceptance.take(request, it, reply), () -> reply.accept(Operator.notYet()));
  }

  void take(RestoreRequest request, Consumer<OperatorAnswer> reply) {
    whenReady(restores, reply, it -> it.take(request, reply));
  }

  void take(UpgradeRequest request, Consumer<OperatorAnswer> reply) {
    whenReady(upgrades, reply, it -> it.take(request, reply));
  }

  /** A witness only shows that its agent knows of upgrades. */
  void take(PeerCall call, Consumer<OperatorAnswer> reply) {
    if (upgrades.isEmpty()) {
      reply.accept(new OperatorAnswer(OperatorAnswer.Result.DONE, ""));
    } else {
      whenReady(upgrades, reply, it -> it.take(call, reply));
    }
  }

  private <T> void whenReady(Optional<T> work, Consumer<OperatorAnswer> reply, Consumer<T> then) {
    if (work.isEmpty()) {
      reply.accept(OperatorAnswer.notPossible("this member is a witness, and has no data"));
    } else if (with.view().get().flatMap(NodeView::record).isEmpty()) {
      reply.accept(Operator.notYet());
    } else {
      then.accept(work.get());
    }
  }
}
