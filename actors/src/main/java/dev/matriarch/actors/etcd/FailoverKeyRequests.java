package dev.matriarch.actors.etcd;

import dev.matriarch.persistence.etcd.Store;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Switchover and failover requests in the etcd key {@code failover}, which is how Patroni's members
 * pass them to the leader. Used only by its actor.
 */
final class FailoverKeyRequests {
  private static final Logger LOG = LoggerFactory.getLogger(FailoverKeyRequests.class);

  private final ActorContext<?> context;
  private final Store store;
  private final BiConsumer<SwitchoverRequest, ActorRef<OperatorAnswer>> operator;
  private final LongConsumer finished;
  private long handledRevision;

  /**
   * @param finished takes the revision of a request that has ended; called on any thread
   */
  FailoverKeyRequests(
      ActorContext<?> context,
      Store store,
      BiConsumer<SwitchoverRequest, ActorRef<OperatorAnswer>> operator,
      LongConsumer finished) {
    this.context = context;
    this.store = store;
    this.operator = operator;
    this.finished = finished;
  }

  /** Writes a request for the leader, which may be Patroni. */
  void write(SwitchoverRequest request, Optional<LeaseView> lease) {
    var holder =
        lease.flatMap(it ->
            it instanceof LeaseView.Theirs theirs
                ? Optional.of(theirs.leader())
                : Optional.empty());
    var leader =
        request
            .leader()
            .or(() -> holder)
            .filter(_ -> request.kind() != SwitchoverRequest.Kind.FAILOVER);
    var key = new FailoverKey(leader, request.candidate(), Optional.empty(), request.site());
    var write = new EtcdWrite(List.of(), List.of(new EtcdChange.PutFailover(key)));
    BlockingWork.start(
        "store-order",
        () -> store.write(write),
        outcome -> LOG.info("requested a switchover from the leader through etcd: {}", outcome),
        e -> LOG.error("could not request a switchover from the leader through etcd", e));
  }

  /** Carries out a request to this node as the leader, once for each revision of the key. */
  void carryOut(long revision, FailoverKey key) {
    if (revision == handledRevision) {
      return;
    }
    handledRevision = revision;
    if (key.scheduledAt().isPresent()) {
      LOG.warn("canceled a switchover that another agent had scheduled. Schedule it again.");
      finished.accept(revision);
      return;
    }

    ActorRef<OperatorAnswer> replyTo =
        context.spawnAnonymous(
            Behaviors.receiveMessage(answer -> {
              LOG.info("result of the request in the etcd key \"failover\": {}", answer.text());
              finished.accept(revision);
              return Behaviors.stopped();
            }));
    operator.accept(key.request(), replyTo);
  }
}
