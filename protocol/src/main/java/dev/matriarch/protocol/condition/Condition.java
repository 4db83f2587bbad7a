package dev.matriarch.protocol.condition;

import dev.matriarch.protocol.model.NodeId;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;

/**
 * Something that needs an operator's attention. The component names are part of the wire format.
 *
 * @param code a {@link ConditionCode#text}; a newer agent may report others
 * @param member empty for the whole cluster, and in a member's own report
 * @param subject distinguishes a member's conditions with the same code, such as a slot's name
 * @param text a sentence without a final period. A member's own report omits the member's name
 * @param advice what the operator should do
 * @param since in epoch seconds, when the local agent first saw it
 */
@RecordBuilder
public record Condition(
    String code,
    Severity severity,
    Optional<NodeId> member,
    String subject,
    String text,
    Optional<String> advice,
    Optional<Long> since)
    implements ConditionBuilder.With {

  /** What stays the same while a condition lasts; its text may change. */
  public record Key(String code, Optional<NodeId> member, String subject) {}

  public Key key() {
    return new Key(code, member, subject);
  }

  public boolean has(ConditionCode wanted) {
    return code.equals(wanted.text());
  }

  public Condition advise(String hint) {
    return withAdvice(Optional.of(hint));
  }

  public Condition with(Severity other) {
    return withSeverity(other);
  }

  /** Makes the member the subject of the sentence. */
  public Condition about(NodeId node) {
    return with().member(Optional.of(node)).text(node + " " + text).build();
  }

  /** A member may report a full sentence, so its name is only a prefix. */
  public Condition reportedBy(NodeId node) {
    return about(node).withText(node + ": " + text);
  }

  public String textWithAdvice() {
    return advice.map(it -> text + ". " + it).orElse(text);
  }
}
