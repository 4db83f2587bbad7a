package dev.matriarch.actors;

import dev.matriarch.actors.certificate.CertificateStore;
import dev.matriarch.actors.link.Peers;
import dev.matriarch.actors.link.PendingCalls;
import dev.matriarch.actors.password.LocalPasswords;
import dev.matriarch.actors.password.PasswordUpkeep;
import dev.matriarch.actors.password.Receipt;
import dev.matriarch.actors.password.RotationRun;
import dev.matriarch.actors.password.RotationWatch;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.certificate.CertificateLedger;
import dev.matriarch.protocol.certificate.Revocation;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.password.Account;
import dev.matriarch.protocol.password.RotationPolicy;
import dev.matriarch.protocol.password.RotationRequest;
import dev.matriarch.protocol.password.Rotations;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Sends rotated passwords to each member that may lack them, and rotation requests to the leader.
 * It sends nothing without TLS, and nothing to an agent that is not a member.
 *
 * <p>The revocations travel with the passwords. Otherwise a member that was down could pass a new
 * password on to a replaced host.
 */
public final class Passwords {
  private static final Duration LOOK_EVERY = Duration.ofMillis(500);
  private static final Duration OFFER_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration OFFER_AGAIN = Duration.ofSeconds(2);

  /** The REST API closes a connection that has been idle for 60 s. */
  private static final Duration ROTATION_TIMEOUT = Duration.ofSeconds(55);

  private static final OperatorAnswer LEADER_LOST =
      new OperatorAnswer(
          OperatorAnswer.Result.UNKNOWN,
          "the leader was lost during the rotation. Run the command again to complete it.");

  /** The messages of this actor. */
  public sealed interface Command {}

  record Rotate(RotationRequest request, ActorRef<OperatorAnswer> replyTo) implements Command {}

  /** See {@link LocalPasswords#receive}. */
  public record Offered(
      NodeId from,
      UUID id,
      Rotations rotations,
      List<Account> planned,
      Optional<Set<Revocation>> revocations)
      implements Command, WireMessage {}

  public record Received(UUID id, Receipt receipt, Optional<Set<Revocation>> revocations)
      implements Command, WireMessage {}

  public record Forwarded(NodeId from, UUID id, RotationRequest request)
      implements Command, WireMessage {}

  public record Answered(UUID id, OperatorAnswer answer) implements Command, WireMessage {}

  private record Look() implements Command {}

  /**
   * @param transport changes when the member's agent restarts, perhaps with an empty directory
   */
  private record Confirmed(String transport, Rotations rotations) {}

  private final LocalPasswords local;
  private final Optional<CertificateStore> certificates;
  private final NodeId self;
  private final Peers<Command> peers;
  private final Optional<PasswordUpkeep> upkeep;
  private final PendingCalls<UUID, Receipt> offers = PendingCalls.withRandomIds();
  private final PendingCalls<UUID, OperatorAnswer> requests = PendingCalls.withRandomIds();
  private final Map<NodeId, Confirmed> confirmed = new ConcurrentHashMap<>();
  private final Map<NodeId, Duration> nextOffer = new HashMap<>();
  private final RotationWatch watch;
  private Optional<NodeId> forwardedTo = Optional.empty();
  private Optional<BackgroundTask> rotating = Optional.empty();

  private Passwords(
      LocalPasswords local,
      Optional<CertificateStore> certificates,
      Peers<Command> peers,
      Problems problems) {
    this.local = local;
    this.certificates = certificates;
    watch = new RotationWatch(problems);
    self = local.settings().get().name();
    this.peers = unsupported(local.settings().get()).isEmpty() ? peers : Peers.of(Map.of());
    upkeep = local.host().map(it -> new PasswordUpkeep(local, it, problems));
  }

  static Behavior<Command> create(
      LocalPasswords local,
      Optional<CertificateStore> certificates,
      Peers<Command> peers,
      Problems problems) {
    return Behaviors.withTimers(timers -> {
      var actor = new Passwords(local, certificates, peers, problems);
      if (!local.store().get().equals(Rotations.NONE)) {
        timers.startSingleTimer(new Look(), Duration.ZERO);
      }
      return Behaviors.receive(Command.class)
          .onAnyMessage(command -> {
            // A cluster that has never rotated a password needs no timer.
            if (!timers.isTimerActive(new Look())) {
              timers.startTimerWithFixedDelay(new Look(), LOOK_EVERY);
            }
            actor.on(command);
            return Behaviors.same();
          })
          .onSignal(
              PostStop.class,
              _ -> {
                actor.rotating.ifPresent(BackgroundTask::interrupt);
                return Behaviors.same();
              })
          .build();
    });
  }

  private void on(Command command) {
    switch (command) {
      case Rotate(var request, var replyTo) -> route(request, replyTo::tell);
      case Forwarded(var from, var id, var request) ->
          peers.of(from).ifPresent(to -> rotate(request, it -> to.tell(new Answered(id, it))));
      case Offered(var from, var id, var rotations, var planned, var revocations) ->
          peers
              .of(from)
              .ifPresent(to ->
                  BackgroundTask.start(
                      "passwords",
                      () -> {
                        revoke(revocations);
                        certificates.ifPresent(CertificateStore::save);
                        to.tell(new Received(id, local.receive(rotations, planned), revocations()));
                      }));
      case Received(var id, var receipt, var revocations) -> {
        if (offers.isPending(id)) {
          revoke(revocations);
          offers.answer(id, receipt);
        }
      }
      case Answered(var id, var answer) -> requests.answer(id, answer);
      case Look() -> local.view().get().ifPresent(this::look);
    }
  }

  private Set<NodeId> certified() {
    return certificates.map(CertificateStore::holders).orElse(Set.of());
  }

  private Optional<Set<Revocation>> revocations() {
    return certificates.map(it -> it.get().revocations());
  }

  private void revoke(Optional<Set<Revocation>> revocations) {
    certificates.ifPresent(it -> revocations.map(CertificateLedger::revoking).ifPresent(it::merge));
  }

  private static Optional<String> unsupported(AgentSettings settings) {
    return Optional.of(
            "passwords are sent only over TLS. Set cluster.tls and run `matriarch apply-tls`, or"
                + " change the password manually.")
        .filter(_ -> settings.cluster().tls().isEmpty());
  }

  private void route(RotationRequest request, Consumer<OperatorAnswer> reply) {
    var view = local.view().get();
    var leader = view.flatMap(NodeView::leader);
    var refusal =
        unsupported(local.settings().get())
            .or(() -> view.flatMap(it -> RotationPolicy.otherVersion(it, certified())));
    if (refusal.isPresent() || leader.isEmpty()) {
      reply.accept(OperatorAnswer.notPossible(refusal.orElse("the cluster has no leader.")));
    } else if (leader.get().equals(self)) {
      rotate(request, reply);
    } else {
      forwardedTo = leader;
      var silence =
          new OperatorAnswer(
              OperatorAnswer.Result.UNKNOWN,
              "the leader %s did not respond. Run the command again.".formatted(leader.get()));
      var _ =
          requests
              .call(ROTATION_TIMEOUT, id -> send(leader.get(), new Forwarded(self, id, request)))
              .exceptionally(_ -> silence)
              .thenAccept(reply);
    }
  }

  private void rotate(RotationRequest request, Consumer<OperatorAnswer> reply) {
    if (rotating.filter(BackgroundTask::isAlive).isPresent()) {
      reply.accept(
          new OperatorAnswer(OperatorAnswer.Result.BUSY, "another rotation is in progress."));
      return;
    }
    rotating =
        Optional.of(
            BlockingWork.start(
                "rotation",
                () -> new RotationRun(local, this::offer, certified(), request).run(),
                reply,
                e -> reply.accept(new OperatorAnswer(OperatorAnswer.Result.FAILED, e.toString()))));
  }

  private void look(NodeView view) {
    if (!view.leader().equals(forwardedTo)) {
      requests.answerAll(LEADER_LOST);
    }
    if (local.store().get().equals(Rotations.NONE)) {
      return;
    }
    watch.look(local.settings().get(), local.store().get(), HostClock.now());
    upkeep.ifPresent(it -> it.look(view));
    upkeep.ifPresent(it -> it.disconnect(revocations().orElse(Set.of()), view));
    var now = HostClock.now();
    view.members()
        .forEach((member, status) -> {
          var wanted = new Confirmed(status.transport(), local.store().get());
          if (peers.of(member).isPresent()
              && !wanted.equals(confirmed.get(member))
              && now.compareTo(nextOffer.getOrDefault(member, now)) >= 0) {
            nextOffer.put(member, now.plus(OFFER_AGAIN));
            var _ =
                offer(member, List.of())
                    .thenAccept(it ->
                        confirmed.put(member, new Confirmed(status.transport(), it.rotations())));
          }
        });
  }

  /** For any thread. It blocks if the member is this one. */
  private CompletableFuture<Receipt> offer(NodeId member, List<Account> planned) {
    var rotations = local.store().get();
    return member.equals(self)
        ? CompletableFuture.completedFuture(local.receive(rotations, planned))
        : offers.call(
            OFFER_TIMEOUT,
            id -> send(member, new Offered(self, id, rotations, planned, revocations())));
  }

  private void send(NodeId member, Command message) {
    peers.of(member).ifPresent(it -> it.tell(message));
  }
}
