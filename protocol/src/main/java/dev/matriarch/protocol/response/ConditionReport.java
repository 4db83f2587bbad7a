package dev.matriarch.protocol.response;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.model.NodeId;
import java.time.Instant;
import java.util.Optional;

/** A condition in the REST API. A newer agent may report other codes. */
public record ConditionReport(
    String code,
    String severity,
    Optional<String> member,
    Optional<String> subject,
    String text,
    Optional<String> advice,
    Optional<String> since) {
  public static ConditionReport of(Condition condition) {
    return new ConditionReport(
        condition.code(),
        condition.severity().text(),
        condition.member().map(NodeId::value),
        Optional.of(condition.subject()).filter(it -> !it.isEmpty()),
        condition.text(),
        condition.advice(),
        condition.since().map(it -> Instant.ofEpochSecond(it).toString()));
  }
}
