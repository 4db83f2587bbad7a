package dev.matriarch.multijvm.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.fault.schedule.Fault;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LinkFaultsTest {
  private static Way way(int from, int to) {
    return new Way(from, to);
  }

  @Test
  void aMuteNodeLosesOnlyItsOutgoingLinks() {
    assertThat(LinkFaults.lost(Fault.Shape.MUTE, 2, 3))
        .containsExactlyInAnyOrder(way(2, 1), way(2, 3));
  }

  @Test
  void aDeafNodeLosesOnlyItsIncomingLinks() {
    assertThat(LinkFaults.lost(Fault.Shape.DEAF, 2, 3))
        .containsExactlyInAnyOrder(way(1, 2), way(3, 2));
  }

  @Test
  void anIsolatedNodeIsCutBothWays() {
    assertThat(LinkFaults.lost(Fault.Shape.ISOLATED, 1, 3))
        .containsExactlyInAnyOrder(way(1, 2), way(1, 3), way(2, 1), way(3, 1));
  }

  @Test
  void aBridgeAmongThreeCutsOnlyTheLinkBetweenTheOtherTwo() {
    assertThat(LinkFaults.lost(Fault.Shape.BRIDGE, 2, 3))
        .containsExactlyInAnyOrder(way(1, 3), way(3, 1));
  }

  @Test
  void aBridgeAmongFiveConnectsTwoSeparatedPairs() {
    var lost = LinkFaults.lost(Fault.Shape.BRIDGE, 3, 5);
    assertThat(lost)
        .hasSize(8)
        .allSatisfy(it -> {
          assertThat(it.from()).isNotEqualTo(3);
          assertThat(it.to()).isNotEqualTo(3);
        });
    assertThat(lost).doesNotContain(way(1, 2), way(2, 1), way(4, 5), way(5, 4));
  }

  @Test
  void eachNodeOfARingHearsAMajorityWithItselfAndNoTwoHearTheSame() {
    for (var nodes : Set.of(3, 5)) {
      var lost = LinkFaults.lost(Fault.Shape.RING, 1, nodes);
      var heard =
          IntStream.rangeClosed(1, nodes)
              .mapToObj(to ->
                  IntStream.rangeClosed(1, nodes)
                      .filter(from -> from == to || !lost.contains(way(from, to)))
                      .boxed()
                      .collect(Collectors.toSet()))
              .toList();
      assertThat(heard)
          .doesNotHaveDuplicates()
          .allSatisfy(it -> assertThat(it).hasSize(nodes / 2 + 1));
    }
  }

  @Test
  void neighboursInARingOfMoreThanThreeHearEachOther() {
    for (var nodes : Set.of(4, 5, 6, 7)) {
      var lost = LinkFaults.lost(Fault.Shape.RING, 1, nodes);
      assertThat(lost)
          .isNotEmpty()
          .allSatisfy(it -> assertThat(lost).contains(way(it.to(), it.from())));
      assertThat(IntStream.rangeClosed(1, nodes))
          .allSatisfy(to ->
              assertThat(lost.stream().filter(it -> it.to() == to).count())
                  .as("a majority is heard by %d of %d", to, nodes)
                  .isLessThanOrEqualTo((nodes - 1) / 2));
    }
  }

  @Test
  void aShatteredNetworkLosesAllLinks() {
    assertThat(LinkFaults.lost(Fault.Shape.SHATTERED, 1, 5)).hasSize(20);
  }
}
