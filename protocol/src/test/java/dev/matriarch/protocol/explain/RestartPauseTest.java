package dev.matriarch.protocol.explain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.AgentRestartRules;
import org.junit.jupiter.api.Test;

class RestartPauseTest {
  @Test
  void aRestartDoesNotWaitForTheMemberThatItAdds() {
    var members = Members.healthy().hears(new Members.One(new NodeId("d")));

    assertThat(AgentRestartRules.notPaused(members.view()))
        .containsExactly(Members.A, Members.B, Members.C);
  }
}
