package dev.matriarch.actors;

import dev.matriarch.actors.postgres.CopySpace;
import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.postgres.StartCheck;
import dev.matriarch.actors.postgres.os.BlockingWork;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.RestartPolicy;
import dev.matriarch.protocol.operator.request.RebuildRequest;
import dev.matriarch.protocol.operator.request.RestartRequest;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;

/** The restart that an operator wants of this member's PostgreSQL, until it runs again. */
final class OwnServerWork {
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  /** The agent has tried to start a stopped server again by then. */
  private static final Duration RETRIED = Duration.ofSeconds(5);

  private static final Set<PgState> UNDER_WAY =
      Set.of(PgState.RUNNING, PgState.STOPPING, PgState.STARTING, PgState.CREATING_REPLICA);

  private final NodeView before;
  private final CompletableFuture<Optional<String>> knownFailure;
  private final ActorRef<Supervisor.Command> supervisor;
  private final Duration until;
  private final Consumer<OperatorAnswer> reply;
  private Optional<Duration> begunAt = Optional.empty();

  private OwnServerWork(
      NodeView before,
      CompletableFuture<Optional<String>> knownFailure,
      ActorRef<Supervisor.Command> supervisor,
      Duration until,
      Consumer<OperatorAnswer> reply) {
    this.before = before;
    this.knownFailure = knownFailure;
    this.supervisor = supervisor;
    this.until = until;
    this.reply = reply;
  }

  /** Empty: it is refused, and that is answered. */
  static Optional<OwnServerWork> restart(
      RestartRequest request,
      NodeView view,
      Optional<PostgresHost> host,
      ActorRef<Supervisor.Command> supervisor,
      Duration now,
      Consumer<OperatorAnswer> reply) {
    var obstacle =
        RestartPolicy.obstacle(request.conditions(), view.self(), view.self().serverVersion());
    if (obstacle.isPresent()) {
      reply.accept(new OperatorAnswer(Result.FAILED, obstacle.get()));
      return Optional.empty();
    }
    var knownFailure = new CompletableFuture<Optional<String>>();
    BlockingWork.start(
        "start-check",
        () ->
            host.filter(_ -> view.self().state() == PgState.RUNNING)
                .flatMap(it -> new StartCheck(it).ofRestart(view.settings())),
        knownFailure::complete,
        _ -> knownFailure.complete(Optional.empty()));
    // A check that hangs with the disk must not hold up the restart.
    var checked = knownFailure.completeOnTimeout(Optional.empty(), 15, TimeUnit.SECONDS);
    var until = now.plus(request.timeout().orElse(PATIENCE));
    return Optional.of(new OwnServerWork(view, checked, supervisor, until, reply));
  }

  /**
   * Answers after a check of the disk space: a copy may take hours, and the member says how far it
   * is.
   */
  static void rebuild(
      RebuildRequest request,
      NodeView view,
      Optional<PostgresHost> host,
      ActorRef<Supervisor.Command> supervisor,
      Consumer<OperatorAnswer> reply) {
    var leader = view.leader().flatMap(it -> Optional.ofNullable(view.members().get(it)));
    var obstacle =
        RestartPolicy.obstacleToRebuild(
            view.self(), leader, isRemade(view.self()), request.force());
    if (obstacle.isPresent()) {
      reply.accept(new OperatorAnswer(Result.FAILED, obstacle.get()));
      return;
    }
    var measured = new CompletableFuture<Optional<CopySpace>>();
    BlockingWork.start(
        "copy-space",
        // A copy that is cancelled is removed, not kept.
        () ->
            host.isEmpty() || isCopying(view.self())
                ? Optional.<CopySpace>empty()
                : CopySpace.of(host.get().dataDir()),
        measured::complete,
        _ -> measured.complete(Optional.empty()));
    var _ =
        measured
            .completeOnTimeout(Optional.empty(), 15, TimeUnit.SECONDS)
            .thenAccept(space -> reply.accept(rebuild(request, space, supervisor)));
  }

  private static OperatorAnswer rebuild(
      RebuildRequest request, Optional<CopySpace> space, ActorRef<Supervisor.Command> supervisor) {
    var shortage = space.flatMap(CopySpace::shortage);
    if (shortage.isPresent()) {
      return new OperatorAnswer(Result.FAILED, shortage.get());
    }
    supervisor.tell(new Supervisor.Task(NodeTask.REBUILD));
    var details = space.filter(_ -> request.details()).map(it -> "\n" + it.kept());
    return new OperatorAnswer(Result.DONE, "reinitialize started" + details.orElse(""));
  }

  private static boolean isCopying(MemberStatus member) {
    return member.rebuilding().filter(it -> !it.rewinds()).isPresent();
  }

  private static boolean isRemade(MemberStatus member) {
    return member.state() == PgState.CREATING_REPLICA;
  }

  /** Whether it is over, and answered. */
  boolean isOver(Optional<NodeView> seen, Duration now) {
    var answer = begunAt.isEmpty() ? begin(now) : seen.flatMap(it -> outcome(it, now));
    if (answer.isEmpty() && begunAt.isPresent() && now.compareTo(until) >= 0) {
      answer =
          Optional.of(
              new OperatorAnswer(
                  Result.UNKNOWN, "PostgreSQL has not started again yet. See the agent's log."));
    }
    answer.ifPresent(reply);
    return answer.isPresent();
  }

  /** Has the server stopped once the check has passed; returns the refusal if it has not. */
  private Optional<OperatorAnswer> begin(Duration now) {
    if (!knownFailure.isDone()) {
      return Optional.empty();
    }
    var failure = knownFailure.join();
    if (failure.isEmpty()) {
      supervisor.tell(new Supervisor.Task(NodeTask.RESTART));
      begunAt = Optional.of(now);
    }
    return failure.map(it ->
        new OperatorAnswer(
            Result.FAILED, "PostgreSQL was not restarted, because it would fail to start: " + it));
  }

  private Optional<OperatorAnswer> outcome(NodeView view, Duration now) {
    var started = view.detail().postmasterStart();
    if (view.self().state() == PgState.RUNNING
        && started.isPresent()
        && !started.equals(before.detail().postmasterStart())) {
      return Optional.of(new OperatorAnswer(Result.DONE, "restarted successfully"));
    }
    var retried = begunAt.filter(it -> now.minus(it).compareTo(RETRIED) >= 0).isPresent();
    return view.self()
        .trouble()
        .filter(_ -> !UNDER_WAY.contains(view.self().state()))
        .filter(it -> retried || !before.self().trouble().equals(Optional.of(it)))
        .map(it -> new OperatorAnswer(Result.FAILED, "could not start PostgreSQL again: " + it));
  }
}
