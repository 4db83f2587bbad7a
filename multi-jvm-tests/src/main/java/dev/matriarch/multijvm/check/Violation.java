package dev.matriarch.multijvm.check;

/**
 * A violated invariant.
 *
 * @param text a description with the operations that prove it
 */
public record Violation(Rule rule, String text) {
  @Override
  public String toString() {
    return "%s: %s".formatted(rule.sentence(), text);
  }
}
