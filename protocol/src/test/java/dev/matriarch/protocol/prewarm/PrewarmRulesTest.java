package dev.matriarch.protocol.prewarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.explain.Members;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.StatusBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class PrewarmRulesTest {
  private static final Optional<NodeId> LEADER = Optional.of(Members.B);
  private final StatusBuilder self = StatusBuilder.standby(Members.A, 1L << 30).streaming();
  private Optional<Ability> ability = Optional.of(Ability.FREE);

  @Test
  void duringAFailoverAStandbyKeepsItsCacheButLeavesTheDiskAlone() {
    assertThat(PrewarmRules.mayRead(view(LEADER))).isTrue();
    for (var leader : List.of(Optional.<NodeId>empty(), Optional.of(Members.A))) {
      assertThat(PrewarmRules.keepsWarm(view(leader))).isTrue();
      assertThat(PrewarmRules.mayRead(view(leader))).isFalse();
    }
  }

  @Test
  void replayComesFirst() {
    self.replayed(1);
    assertThat(PrewarmRules.mayRead(view(LEADER))).isFalse();
  }

  @Test
  void onlyCandidatesAreWarmed() {
    self.tags(new Tags(Map.of("nofailover", true)));
    assertThat(PrewarmRules.keepsWarm(view(LEADER))).isFalse();
  }

  @Test
  void aLeaderWithPatroniIsNotAsked() {
    assertThat(PrewarmRules.source(view(LEADER))).isEqualTo(LEADER);
    ability = Optional.empty();
    assertThat(PrewarmRules.source(view(LEADER))).isEmpty();
  }

  private NodeView view(Optional<NodeId> leader) {
    var other = new StatusBuilder(Members.B).ability(ability).build();
    var base = Members.healthy().view();
    return new NodeView(
        "test",
        self.build(),
        base.detail(),
        false,
        Duration.ZERO,
        leader,
        Optional.empty(),
        new TreeMap<>(Map.of(Members.A, self.build(), Members.B, other)),
        base.unreachable(),
        base.configured(),
        base.record(),
        Optional.empty(),
        DrivenNode.settings(Map.of("prewarm", true)),
        Duration.ZERO,
        "",
        base.writePath(),
        base.failovers(),
        Optional.empty());
  }
}
