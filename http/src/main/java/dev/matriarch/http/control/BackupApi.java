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
  private static final String IF_LEADER = "if_leader";
  private static final String STANZA_UPGRADE = "stanza_upgrade";
  private static final String ABANDON = "abandon_backups";

  private BackupApi() {}

  static CompletionStage<Answer> answer(
      JsonNode body,
      AgentAccess agent,
      BiFunction<BackupRequest, Function<OperatorAnswer, Answer>, CompletionStage<Answer>> ask) {
    var type = Optional.of(body.path("type")).filter(_ -> body.hasNonNull("type"));
    if (type.filter(it -> !BackupRequest.TYPES.contains(it.asText())).isPresent()) {
      return now(400, "type must be full, diff or incr");
    }
    for (var flag : List.of(IF_LEADER, STANZA_UPGRADE)) {
      if (body.hasNonNull(flag) && !body.path(flag).isBoolean()) {
        return now(400, flag + " must be true or false");
      }
    }
    var repo = Optional.of(body.path("repo")).filter(_ -> body.hasNonNull("repo"));
    if (repo.filter(
            it -> !it.isInt() || it.asInt() < 1 || it.asInt() > BackupRequest.REPOSITORY_MAX)
        .isPresent()) {
      return now(400, "repo must be a number from 1 to " + BackupRequest.REPOSITORY_MAX);
    }
    var abandoned = Optional.of(body.path(ABANDON)).filter(_ -> body.hasNonNull(ABANDON));
    if (abandoned
        .filter(it -> !it.isTextual() || !body.path(STANZA_UPGRADE).asBoolean())
        .isPresent()) {
      return now(400, ABANDON + " must be the label of a backup, and requires " + STANZA_UPGRADE);
    }
    var repository = repo.map(JsonNode::asInt);
    var member = agent.identity().name().value();
    var isElsewhere =
        agent
            .views()
            .get()
            .filter(it -> !it.holdsLease() || it.settings().standbyCluster().isPresent())
            .isPresent();
    if (isElsewhere && body.path(IF_LEADER).asBoolean()) {
      return now(200, member + " does not run the primary; no backup was started");
    }
    return ask.apply(
        new BackupRequest(
            type.map(JsonNode::asText),
            body.path(STANZA_UPGRADE).asBoolean(),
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
