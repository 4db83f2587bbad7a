package dev.matriarch.multijvm.history;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;

/** What became of an operation, as far as its client can know. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "outcome")
@JsonSubTypes({
  @JsonSubTypes.Type(value = Outcome.Ok.class, name = "ok"),
  @JsonSubTypes.Type(value = Outcome.Failed.class, name = "failed"),
  @JsonSubTypes.Type(value = Outcome.Unknown.class, name = "unknown")
})
public sealed interface Outcome {
  /** The operation succeeded and was acknowledged. */
  record Ok(Value value) implements Outcome {}

  /** The operation has definitely not taken effect, and never will. */
  record Failed(String why) implements Outcome {}

  /** The operation may have taken effect, may do so later, or never. */
  record Unknown(String why) implements Outcome {}
}
