package dev.matriarch.protocol.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.StatusBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SourceRulesTest {
  private static final NodeId SOURCE = new NodeId("a");
  private static final Duration NONE = Duration.ZERO;

  @Test
  void aCloneContinuesWhileItsSourceLeadsOrThereIsNoLeader() {
    var almost = SourceRules.SILENCE_MAX.minusMillis(1);
    assertThat(SourceRules.reasonToAbort(SOURCE, SOURCE, Optional.of(SOURCE), almost)).isEmpty();
    assertThat(SourceRules.reasonToAbort(SOURCE, SOURCE, Optional.empty(), almost)).isEmpty();
  }

  @Test
  void aCloneIsAbortedAtOnceWhenAnotherMemberLeads() {
    assertThat(SourceRules.reasonToAbort(SOURCE, SOURCE, Optional.of(new NodeId("b")), NONE))
        .hasValue("the leader has changed to b from a");
  }

  @Test
  void aCloneIsAbortedWhenItsSourceIsUnreachable() {
    assertThat(
            SourceRules.reasonToAbort(SOURCE, SOURCE, Optional.of(SOURCE), SourceRules.SILENCE_MAX))
        .hasValue("a has sent no data and no response for 10 s");
  }

  @Test
  void aMemberWithTheTagClonefromIsClonedInPlaceOfTheLeader() {
    var behind = member("b", "streaming", 5, Map.of("clonefrom", true));
    var best = member("c", "streaming", 7, Map.of("clonefrom", true));
    var apart = member("d", "in archive recovery", 9, Map.of("clonefrom", true));
    var plain = member("e", "streaming", 9, Map.of());
    var self = member("f", "streaming", 9, Map.of("clonefrom", true));
    var all = List.of(behind, best, apart, plain, self);
    assertThat(SourceRules.cloneSource(new NodeId("f"), Optional.empty(), 1, all))
        .contains(new NodeId("c"));
    assertThat(SourceRules.cloneSource(new NodeId("f"), Optional.empty(), 2, all))
        .as("of another timeline")
        .isEmpty();
    assertThat(
            SourceRules.cloneSource(
                new NodeId("f"), Optional.empty(), 1, List.of(apart, plain, self)))
        .isEmpty();
  }

  private static MemberStatus member(
      String name, String replication, long received, Map<String, Object> tags) {
    return StatusBuilder.standby(new NodeId(name), received)
        .replication(Optional.of(replication))
        .tags(new Tags(tags))
        .build();
  }
}
