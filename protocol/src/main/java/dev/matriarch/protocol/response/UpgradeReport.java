package dev.matriarch.protocol.response;

import java.util.List;
import java.util.Optional;

/** {@code POST /upgrade}. A member without an upgrade responds with an empty object. */
public record UpgradeReport(
    String id,
    String began,
    String step,
    int from,
    int to,
    String leader,
    boolean leads,
    boolean accepted,
    Optional<String> kept,
    List<String> linked,
    List<String> notes,
    List<String> problems,
    Optional<String> activity) {
  public boolean exists() {
    return !step.isEmpty();
  }
}
