package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.record.VoterState;
import java.util.List;
import java.util.Optional;

/**
 * The outcome of an input.
 *
 * @param save must be on disk before the effects are performed and {@code state} is shown; {@code
 *     SaveQueue} ensures that
 */
public record ElectionStep(
    ElectionState state, Optional<VoterState> save, List<ElectionEffect> effects) {
  public ElectionStep {
    effects = List.copyOf(effects);
  }
}
