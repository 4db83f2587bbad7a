package dev.matriarch.http.status;

import dev.matriarch.protocol.condition.Condition;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;

/** A condition in the REST API. */
final class ConditionJson {
  private ConditionJson() {}

  static Map<String, Object> of(Condition condition) {
    var json = new LinkedHashMap<String, Object>();
    json.put("code", condition.code());
    json.put("severity", condition.severity().text());
    condition.member().ifPresent(it -> json.put("member", it.value()));
    json.put("text", condition.text());
    condition.advice().ifPresent(it -> json.put("advice", it));
    condition.since().ifPresent(it -> json.put("since", Instant.ofEpochSecond(it).toString()));
    return json;
  }
}
