package dev.matriarch.protocol.sync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.SyncSet;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Transitions between sets in which every member has every commit, and so can be promoted without a
 * quorum.
 */
class SyncRouteTest extends SyncViews {
  private static final NodeId LEADER = new NodeId("a");

  private static SyncSet next(SyncSet now, SyncSet wanted) {
    return SyncRoute.nextFullyReplicated(LEADER, Optional.of(now), wanted);
  }

  @Test
  void replacingAStandbyPassesThroughTheIntersectionOfBothSets() {
    assertThat(next(set(2, "a", "b"), set(2, "a", "c"))).isEqualTo(set(1, "a"));
    assertThat(next(set(1, "a"), set(2, "a", "c"))).isEqualTo(set(2, "a", "c"));
    assertThat(next(set(3, "a", "b", "c"), set(3, "a", "b", "d"))).isEqualTo(set(2, "a", "b"));
  }

  @Test
  void eachStepIsSafeAndTheTargetIsReachedFromAnySet() {
    var wholes = List.of(set(1, "a"), set(2, "a", "b"), set(2, "a", "c"), set(3, "a", "b", "c"));
    var any =
        List.of(set(2, "a", "b", "c"), set(2, "a", "b", "c", "d"), set(3, "a", "b", "c", "d", "e"));
    for (var wanted : wholes) {
      for (var from : List.of(wholes, any).stream().flatMap(List::stream).toList()) {
        var now = from;
        for (var steps = 0; !now.equals(wanted); steps++) {
          assertThat(steps).as("from %s to %s", from, wanted).isLessThan(4);
          var next = next(now, wanted);
          assertThat(next.copies()).isEqualTo(next.members().size());
          assertThat(
                  SyncGuarantee.holds(LEADER, Optional.of(now), Optional.of(next))
                      || SyncGuarantee.holds(LEADER, Optional.of(next), Optional.of(now)))
              .isTrue();
          now = next;
        }
      }
    }
  }
}
