package dev.matriarch.actors;

import dev.matriarch.actors.certificate.CertificateStore;
import dev.matriarch.actors.link.Peers;
import dev.matriarch.protocol.certificate.CertificateLedger;
import dev.matriarch.protocol.certificate.HeldCertificate;
import dev.matriarch.protocol.certificate.Revocation;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Exchanges the {@link CertificateLedger} with each member until both have saved the same. */
public final class CertificateExchange {
  private static final Duration LOOK_EVERY = Duration.ofMillis(500);

  /**
   * With etcd, two standbys exchange nothing else. Their connection must not expire, because a
   * rotation after a failover sends each message only once.
   */
  private static final Duration REPEAT_EVERY = Duration.ofMinutes(2);

  /** The messages of this actor. */
  public sealed interface Command {}

  /**
   * The state of the sender.
   *
   * @param revocations includes those that the sender could not save
   */
  public record Offered(CertificateStore.Report report, Set<Revocation> revocations)
      implements Command, WireMessage {}

  /**
   * The answer to an offer.
   *
   * @param seen the certificate in use according to the offer
   */
  public record Received(CertificateStore.Report report, HeldCertificate seen)
      implements Command, WireMessage {}

  private record Look() implements Command {}

  private record Repeat() implements Command {}

  /**
   * @param transport changes when the member's agent restarts, perhaps with an empty directory
   */
  private record Confirmed(String transport, CertificateLedger ledger, HeldCertificate own) {}

  private final CertificateStore store;
  private final Peers<Command> peers;
  private final Supplier<Optional<NodeView>> view;
  private final Map<NodeId, String> offeredTo = new HashMap<>();
  private final Map<NodeId, Confirmed> confirmed = new HashMap<>();

  private CertificateExchange(
      CertificateStore store, Peers<Command> peers, Supplier<Optional<NodeView>> view) {
    this.store = store;
    this.peers = peers;
    this.view = view;
  }

  static Behavior<Command> create(
      CertificateStore store, Peers<Command> peers, Supplier<Optional<NodeView>> view) {
    return Behaviors.withTimers(timers -> {
      var actor = new CertificateExchange(store, peers, view);
      timers.startTimerWithFixedDelay(new Look(), LOOK_EVERY);
      timers.startTimerWithFixedDelay(new Repeat(), REPEAT_EVERY);
      return Behaviors.receiveMessage(command -> {
        store.own().ifPresent(own -> actor.on(command, own));
        store.settle();
        return Behaviors.same();
      });
    });
  }

  private void on(Command command, CertificateStore.Report own) {
    switch (command) {
      case Look() ->
          view.get().ifPresent(it -> it.members().values().forEach(member -> offer(member, own)));
      case Repeat() -> view.get().flatMap(NodeView::store).ifPresent(_ -> confirmed.clear());
      case Offered(var report, var revocations) ->
          peers
              .of(report.inUse().member())
              .ifPresent(sender -> {
                store.merge(CertificateLedger.revoking(revocations));
                store.receive(report);
                sender.tell(new Received(own, report.inUse()));
              });
      case Received(var report, var seen) -> {
        var member = report.inUse().member();
        var transport = offeredTo.get(member);
        if (transport != null) {
          store.receive(report);
          confirmed.put(member, new Confirmed(transport, report.saved(), seen));
        }
      }
    }
  }

  private void offer(MemberStatus member, CertificateStore.Report own) {
    var wanted = new Confirmed(member.transport(), store.get(), own.inUse());
    if (member.runsMatriarch() && !wanted.equals(confirmed.get(member.node()))) {
      peers
          .of(member.node())
          .ifPresent(to -> {
            offeredTo.put(member.node(), member.transport());
            to.tell(new Offered(own, store.get().revocations()));
          });
    }
  }
}
