package dev.matriarch.actors;

import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.postgres.StartCheck;
import dev.matriarch.actors.postgres.os.BlockingWork;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.request.ScheduledSwitchover;
import dev.matriarch.protocol.operator.request.SettingsRequest;
import dev.matriarch.protocol.record.RecordChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One change of the cluster's settings, where it is proposed: on the leader, or on any member while
 * there is none.
 *
 * @param host asked what PostgreSQL would refuse; a witness has none
 */
record SettingsWork(Optional<PostgresHost> host, ActorRef<Election.Command> election) {
  private static final Logger LOG = LoggerFactory.getLogger(SettingsWork.class);

  /**
   * Checks and proposes; takes a moment, on another thread.
   *
   * @param reply called once, from any thread
   */
  void carryOut(
      ActorContext<?> context,
      Map<String, Object> current,
      SettingsRequest request,
      Consumer<OperatorAnswer> reply) {
    switch (SettingsChange.of(current, request)) {
      case SettingsChange.Wrong(var why) -> reply.accept(new OperatorAnswer(Result.WRONG, why));
      case SettingsChange.Outdated(var why) -> reply.accept(new OperatorAnswer(Result.BUSY, why));
      case SettingsChange.Proposed proposed -> {
        var end = context.spawnAnonymous(answering(proposed, reply));
        var ttlMs = proposed.settings().ttl().toMillis();
        var change = new RecordChange.Configure(proposed.config(), ttlMs, Optional.of(current));
        BlockingWork.start(
            "settings",
            () -> host.map(it -> refused(it, current, proposed)).orElseGet(List::of),
            refused -> {
              if (refused.isEmpty()) {
                election.tell(new Election.Change(change, end.narrow()));
              } else {
                end.tell(new OperatorAnswer(Result.WRONG, String.join("\n", refused)));
              }
            },
            failure -> end.tell(new OperatorAnswer(Result.FAILED, failure.toString())));
      }
    }
  }

  private static List<String> refused(
      PostgresHost host, Map<String, Object> current, SettingsChange.Proposed proposed) {
    var before = DynamicSettingsReader.read(current).settings();
    var all = new ArrayList<>(host.refused(proposed.settings()));
    all.addAll(host.lockouts(before, proposed.settings()));
    if (all.isEmpty()) {
      new StartCheck(host).ofChange(before, proposed.settings()).ifPresent(all::add);
    }
    return all;
  }

  /** Gets an answer, or the election's verdict. */
  private static Behavior<Object> answering(
      SettingsChange.Proposed proposed, Consumer<OperatorAnswer> reply) {
    return Behaviors.receiveMessage(end -> {
      var answer =
          end instanceof ElectionEffect.Verdict verdict
              ? answer(proposed, verdict)
              : (OperatorAnswer) end;
      LOG.info("a change of the settings: {}", answer.text());
      reply.accept(answer);
      return Behaviors.stopped();
    });
  }

  private static OperatorAnswer answer(
      SettingsChange.Proposed proposed, ElectionEffect.Verdict verdict) {
    return switch (verdict) {
      case ElectionEffect.Verdict.Chosen _ ->
          new OperatorAnswer(
              Result.DONE, SettingsChange.text(ScheduledSwitchover.settings(proposed.config())));
      case ElectionEffect.Verdict.Refused(var reason) ->
          new OperatorAnswer(Result.BUSY, "nothing was changed: " + reason);
      case ElectionEffect.Verdict.Unknown(var reason) ->
          new OperatorAnswer(
              Result.UNKNOWN, "the settings may have been changed; look at them: " + reason);
    };
  }
}
