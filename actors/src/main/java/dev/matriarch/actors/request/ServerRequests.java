package dev.matriarch.actors.request;

import dev.matriarch.postgres.CloneSpace;
import dev.matriarch.postgres.NonEmpty;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Precheck;
import dev.matriarch.postgres.data.DataLayout;
import dev.matriarch.postgres.data.LayoutRules;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.protocol.backup.DeltaRules;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.operator.LastStandby;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.RestartPolicy;
import dev.matriarch.protocol.operator.request.RebuildRequest;
import dev.matriarch.protocol.operator.request.RestartRequest;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.backup.BackupReport;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/** An operator's requests about the local server. The supervisor restarts or reinitializes it. */
public record ServerRequests(
    Optional<PostgresHost> host,
    BiConsumer<Duration, ActorRef<OperatorAnswer>> beginRestart,
    Rebuilder rebuilder) {
  private static final Duration RESTART_TIMEOUT = Duration.ofMinutes(5);
  private static final Duration OTHER_STANDBY_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration LOOK_EVERY = Duration.ofMillis(50);

  /** Begins a reinitialization unless one is in progress, and answers. */
  public interface Rebuilder {
    void begin(
        NodeTask task, boolean force, OperatorAnswer started, ActorRef<OperatorAnswer> replyTo);
  }

  /**
   * Waits briefly for another synchronous standby, because a restart of several members comes here
   * before the previous one is streaming.
   */
  public void restart(
      RestartRequest request,
      NodeView view,
      Supplier<NodeView> latest,
      ActorRef<OperatorAnswer> replyTo) {
    var obstacle = obstacle(request, view);
    if (obstacle.isPresent()) {
      replyTo.tell(obstacle.get());
    } else if (lastStandby(view).isEmpty()) {
      restartIfItStarts(request, latest, replyTo);
    } else {
      Precheck.begin(
          "standby-check",
          () -> awaitOtherStandby(latest),
          refusal ->
              refusal.ifPresentOrElse(
                  it -> replyTo.tell(failed(it)),
                  () -> restartIfItStarts(request, latest, replyTo)));
    }
  }

  private static Optional<OperatorAnswer> obstacle(RestartRequest request, NodeView view) {
    return RestartPolicy.obstacle(request.conditions(), view.self(), view.holdsLease());
  }

  private static Optional<String> awaitOtherStandby(Supplier<NodeView> latest) {
    var until = System.nanoTime() + OTHER_STANDBY_TIMEOUT.toNanos();
    while (lastStandby(latest.get()).isPresent() && System.nanoTime() - until < 0) {
      LockSupport.parkNanos(LOOK_EVERY.toNanos());
    }
    return lastStandby(latest.get());
  }

  private static Optional<String> lastStandby(NodeView view) {
    return new LastStandby(view).ofRestart(view.self().node());
  }

  private void restartIfItStarts(
      RestartRequest request, Supplier<NodeView> latest, ActorRef<OperatorAnswer> replyTo) {
    var view = latest.get();
    // The member may have been elected during the checks.
    Runnable begin =
        () ->
            obstacle(request, latest.get())
                .ifPresentOrElse(
                    replyTo::tell,
                    () -> beginRestart.accept(request.timeout().orElse(RESTART_TIMEOUT), replyTo));
    if (host.isEmpty() || view.self().state() != PgState.RUNNING) {
      begin.run();
      return;
    }
    Precheck.ofRestart(
        host.get(),
        view.settings(),
        failure ->
            failure.ifPresentOrElse(
                it ->
                    replyTo.tell(
                        failed(
                            "PostgreSQL was not restarted, because it would fail to start: " + it)),
                begin));
  }

  /** Answers after the check of the disks, because the copy may take hours. */
  public void rebuild(RebuildRequest request, NodeView view, ActorRef<OperatorAnswer> replyTo) {
    var self = view.self();
    var leader = view.leader().flatMap(it -> Optional.ofNullable(view.members().get(it)));
    var obstacle =
        Request.REINITIALIZE
            .refusal(view.mode())
            .map(ServerRequests::failed)
            .or(() ->
                RestartPolicy.obstacleToRebuild(
                    self, leader, self.state() == PgState.CREATING_REPLICA, request.force()))
            .or(() -> new LastStandby(view).ofAbsence(self.node()).map(ServerRequests::failed));
    if (obstacle.isPresent()) {
      replyTo.tell(obstacle.get());
      return;
    }
    // A canceled copy is removed, not kept.
    var isCopying = self.rebuilding().filter(it -> !it.rewinds()).isPresent();
    Precheck.begin(
        "copy-check",
        () -> isCopying ? Optional.<OperatorAnswer>empty() : check(host.orElseThrow(), request),
        found -> {
          var answer = found.orElseGet(() -> started(request, Optional.empty()));
          if (answer.result() != OperatorAnswer.Result.DONE) {
            replyTo.tell(answer);
          } else if (request.delta()) {
            overwrite(request, leader.flatMap(MemberStatus::backup), replyTo);
          } else {
            var task = request.fromLeader() ? NodeTask.REBUILD_FROM_LEADER : NodeTask.REBUILD;
            rebuilder.begin(task, request.force(), answer, replyTo);
          }
        });
  }

  /** The answer as far as the disks decide it; empty if they can take a copy and keep no data. */
  private static Optional<OperatorAnswer> check(PostgresHost host, RebuildRequest request)
      throws IOException {
    var unusable = host.directoryObstacle().map(ServerRequests::failed);
    if (unusable.isPresent() || request.delta() || !NonEmpty.is(host.dataDir())) {
      return unusable;
    }
    var unmovable = LayoutRules.obstaclesToMove(DataLayout.of(host.dataDir())).stream().findFirst();
    if (unmovable.isPresent()) {
      return unmovable.map(ServerRequests::failed);
    }
    var space = CloneSpace.of(host.dataDir());
    return space
        .flatMap(CloneSpace::shortage)
        .map(ServerRequests::failed)
        .or(() -> Optional.of(started(request, space.map(CloneSpace::kept))));
  }

  private void overwrite(
      RebuildRequest request, Optional<BackupReport> backups, ActorRef<OperatorAnswer> replyTo) {
    var obstacle =
        request.fromLeader()
            ? Optional.of("delta and from_leader cannot be used together")
            : DeltaRules.obstacle(backups).map("a delta restore is not possible: "::concat);
    if (obstacle.isPresent()) {
      replyTo.tell(failed(obstacle.get()));
      return;
    }
    var details = Optional.of("the data directory is overwritten with the last good backup");
    rebuilder.begin(NodeTask.REBUILD_IN_PLACE, request.force(), started(request, details), replyTo);
  }

  private static OperatorAnswer started(RebuildRequest request, Optional<String> details) {
    return new OperatorAnswer(
        OperatorAnswer.Result.DONE,
        "reinitialize started" + (request.details() ? details.map("\n"::concat).orElse("") : ""));
  }

  /** Describes the source of a standby cluster, as this member sees it. */
  public void checkSource(Optional<NodeView> view, ActorRef<OperatorAnswer> replyTo) {
    if (host.isEmpty() || view.isEmpty()) {
      replyTo.tell(OperatorAnswer.notPossible("this member has no running PostgreSQL"));
      return;
    }
    BlockingWork.start(
        "source",
        new SourceChecks(host.get(), view.get())::describe,
        replyTo::tell,
        e -> replyTo.tell(failed(e.toString())));
  }

  private static OperatorAnswer failed(String why) {
    return new OperatorAnswer(OperatorAnswer.Result.FAILED, why);
  }
}
