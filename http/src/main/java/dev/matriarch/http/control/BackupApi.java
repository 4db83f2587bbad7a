package dev.matriarch.http.control;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.http.exchange.AgentAccess;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.BackupRequest;
import dev.matriarch.protocol.response.StartedJob;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;

/** {@code POST /backup}. */
final class BackupApi {
  enum Field implements BodyField {
    TYPE,
    REPO,
    IF_LEADER,
    STANZA_UPGRADE,
    ABANDON_BACKUPS
  }

  private BackupApi() {}

  static CompletionStage<Answer> answer(
      JsonNode body,
      AgentAccess agent,
      BiFunction<BackupRequest, Function<OperatorAnswer, Answer>, CompletionStage<Answer>> ask) {
    var type = Optional.of(Field.TYPE.in(body)).filter(_ -> body.hasNonNull(Field.TYPE.key()));
    if (type.filter(it -> !BackupRequest.TYPES.contains(it.asText())).isPresent()) {
      return now(400, "type must be full, diff or incr");
    }
    for (var flag : List.of(Field.IF_LEADER, Field.STANZA_UPGRADE)) {
      if (body.hasNonNull(flag.key()) && !flag.in(body).isBoolean()) {
        return now(400, flag.key() + " must be true or false");
      }
    }
    var repo = Optional.of(Field.REPO.in(body)).filter(_ -> body.hasNonNull(Field.REPO.key()));
    if (repo.filter(
            it -> !it.isInt() || it.asInt() < 1 || it.asInt() > BackupRequest.REPOSITORY_MAX)
        .isPresent()) {
      return now(400, "repo must be a number from 1 to " + BackupRequest.REPOSITORY_MAX);
    }
    var abandoned =
        Optional.of(Field.ABANDON_BACKUPS.in(body))
            .filter(_ -> body.hasNonNull(Field.ABANDON_BACKUPS.key()));
    if (abandoned
        .filter(it -> !it.isTextual() || !Field.STANZA_UPGRADE.in(body).asBoolean())
        .isPresent()) {
      return now(400, "abandon_backups must be the label of a backup, and requires stanza_upgrade");
    }
    var repository = repo.map(JsonNode::asInt);
    var member = agent.identity().name().value();
    var isElsewhere =
        agent
            .views()
            .get()
            .filter(it -> !it.holdsLease() || it.settings().standbyCluster().isPresent())
            .isPresent();
    if (isElsewhere && Field.IF_LEADER.in(body).asBoolean()) {
      return now(200, member + " does not run the primary; no backup was started");
    }
    return ask.apply(
        new BackupRequest(
            type.map(JsonNode::asText),
            Field.STANZA_UPGRADE.in(body).asBoolean(),
            repository,
            abandoned.map(JsonNode::asText)),
        it -> started(it, member, repository));
  }

  /** For an answer whose text is the ID of a job, if that has started. */
  static Answer started(OperatorAnswer answer, String member, Optional<Integer> repository) {
    if (answer.result() != OperatorAnswer.Result.DONE) {
      return Answer.text(answer.result() == OperatorAnswer.Result.BUSY ? 409 : 412, answer.text());
    }
    return Answer.json(202, new StartedJob(member, Long.parseLong(answer.text()), repository));
  }

  private static CompletionStage<Answer> now(int status, String text) {
    return CompletableFuture.completedFuture(Answer.text(status, text));
  }
}
