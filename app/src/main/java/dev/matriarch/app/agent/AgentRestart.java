package dev.matriarch.app.agent;

import static dev.matriarch.postgres.os.HostClock.now;

import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.operator.AgentRestartRules;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.request.OperatorRequest;
import dev.matriarch.protocol.operator.request.SettingsRequest;
import dev.matriarch.protocol.status.NodeView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code POST /restart-agent}: replaces this agent with the installed version while PostgreSQL
 * keeps running. If the timeouts are too short for that, the agent pauses the cluster and its
 * successor resumes it, so a client that goes away leaves no pause behind.
 */
final class AgentRestart {
  private static final Logger LOG = LoggerFactory.getLogger(AgentRestart.class);

  /**
   * The expected restart time. Twice the validation time is added, to allow for the host's load.
   */
  private static final Duration RESTART_TAKES = Duration.ofSeconds(6);

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration POLL = Duration.ofMillis(100);
  private static final Duration RESPONSE_SENT = Duration.ofMillis(250);

  /**
   * The agent does not resume the cluster after this time: an operator may have paused it since.
   */
  private static final Duration OWN_PAUSE_AT_MOST = Duration.ofMinutes(5);

  private final Optional<Launcher> launcher;
  private final Path pauseMarker;
  private final Supplier<Optional<NodeView>> view;
  private final Function<OperatorRequest, CompletionStage<OperatorAnswer>> operator;
  private final BooleanSupplier isIdle;
  private final BooleanSupplier switchesTls;
  private final AtomicBoolean inProgress = new AtomicBoolean();

  /**
   * @param stateDir {@code cluster.data_dir}
   * @param isIdle whether PostgreSQL can be left alone right now; may block
   * @param switchesTls whether the file turns {@code cluster.tls} on or off; may block
   */
  AgentRestart(
      Optional<Launcher> launcher,
      Path stateDir,
      Supplier<Optional<NodeView>> view,
      Function<OperatorRequest, CompletionStage<OperatorAnswer>> operator,
      BooleanSupplier isIdle,
      BooleanSupplier switchesTls) {
    this.launcher = launcher;
    this.pauseMarker = stateDir.resolve("paused-for-restart");
    this.view = view;
    this.operator = operator;
    this.isIdle = isIdle;
    this.switchesTls = switchesTls;
  }

  /** Returns at once. The answer is {@code DONE} just before the process is replaced. */
  CompletionStage<OperatorAnswer> request() {
    if (launcher.isEmpty()) {
      return CompletableFuture.completedFuture(
          OperatorAnswer.notPossible("the agent was not started by bin/matriarch"));
    }
    if (inProgress.getAndSet(true)) {
      return CompletableFuture.completedFuture(
          new OperatorAnswer(Result.BUSY, "a restart of this agent is already in progress"));
    }
    var answer = new CompletableFuture<OperatorAnswer>();
    BackgroundTask.start(
        "restart",
        () -> {
          String refusal;
          try {
            refusal = restart(launcher.get(), answer);
          } catch (IOException | InterruptedException | RuntimeException e) {
            refusal = "could not restart the agent: " + e;
          }
          LOG.warn("the agent was not restarted: {}", refusal);
          resume();
          answer.complete(OperatorAnswer.notPossible(refusal));
        });
    return answer;
  }

  /** Returns only if the agent is not restarted, with the reason. */
  private String restart(Launcher with, CompletableFuture<OperatorAnswer> answer)
      throws IOException, InterruptedException {
    if (view.get().filter(AgentRestartRules::mustStayReachable).isPresent()
        && switchesTls.getAsBoolean()) {
      return "cluster.tls was added or removed, so the other agents could not reach this agent"
          + " after its restart. Change the configuration files of all members, then run"
          + " `matriarch apply-tls`.";
    }
    var beforeValidation = view.get();
    var began = now();
    var problem = with.validate();
    if (problem.isPresent()) {
      return problem.get();
    }
    var needed = RESTART_TAKES.plus(now().minus(began).multipliedBy(2));
    var reason =
        awaitRenewal(beforeValidation)
            ? view.get().flatMap(it -> AgentRestartRules.reasonToPause(it, now(), needed))
            : Optional.of("the lease in etcd is not being renewed");
    if (reason.isPresent()) {
      Files.writeString(pauseMarker, "");
      var paused = setPause(true);
      if (paused.result() != Result.DONE || !await(this::allReachableArePaused)) {
        var cause =
            paused.result() == Result.DONE
                ? "waiting for " + view.get().map(AgentRestartRules::notPaused).orElse(List.of())
                : paused.text();
        return "%s, and the cluster could not be paused (%s). Check `matriarch list`."
            .formatted(reason.get(), cause);
      }
    }
    if (!await(isIdle)) {
      return "an operation on PostgreSQL is in progress, or the pause has not taken effect for the"
          + " primary. Check `matriarch list` and try again.";
    }
    var text =
        "restarting the agent; PostgreSQL keeps running"
            + reason.map(it -> ". The cluster is paused until the agent is back: " + it).orElse("");
    LOG.info("{}", text);
    answer.complete(new OperatorAnswer(Result.DONE, text));
    LockSupport.parkNanos(RESPONSE_SENT.toNanos());
    if (await(isIdle)) {
      ServiceNotice.withoutWatchdog(with::replaceAgent);
    }
    return "an operation on PostgreSQL has started";
  }

  private boolean awaitRenewal(Optional<NodeView> before) {
    return before.isEmpty()
        || await(() ->
            view.get().filter(it -> AgentRestartRules.awaitsRenewal(before.get(), it)).isEmpty());
  }

  private boolean allReachableArePaused() {
    return view.get()
        .filter(NodeView::pause)
        .filter(it -> AgentRestartRules.notPaused(it).isEmpty())
        .isPresent();
  }

  /** Ends the pause that a restart began, if there is one. Blocks until that has succeeded. */
  void resumeAfterStart() {
    if (Files.exists(pauseMarker) && !inProgress.getAndSet(true)) {
      resume();
    }
  }

  private void resume() {
    try {
      if (Files.exists(pauseMarker)) {
        var until = Files.getLastModifiedTime(pauseMarker).toInstant().plus(OWN_PAUSE_AT_MOST);
        var resumed = false;
        while (!resumed && Instant.now().isBefore(until)) {
          resumed =
              await(() -> view.get().flatMap(NodeView::leader).isPresent())
                  && setPause(false).result() == Result.DONE;
          LockSupport.parkNanos(POLL.toNanos());
        }
        if (resumed) {
          LOG.info("resumed the cluster, which was paused for the restart of this agent");
        } else {
          LOG.warn(
              "could not resume the cluster after the restart of this agent. If the cluster is"
                  + " still paused, run `matriarch resume`.");
        }
        Files.delete(pauseMarker);
      }
    } catch (IOException e) {
      LOG.warn("could not access {}: {}", pauseMarker, e.toString());
    } finally {
      inProgress.set(false);
    }
  }

  private OperatorAnswer setPause(boolean on) {
    return operator
        .apply(new SettingsRequest(false, Mode.pausePatch(on), Optional.empty()))
        .exceptionally(failure -> new OperatorAnswer(Result.UNKNOWN, failure.toString()))
        .toCompletableFuture()
        .join();
  }

  private static boolean await(BooleanSupplier condition) {
    var until = now().plus(TIMEOUT);
    while (!condition.getAsBoolean()) {
      if (now().compareTo(until) > 0) {
        return false;
      }
      LockSupport.parkNanos(POLL.toNanos());
    }
    return true;
  }
}
