package dev.matriarch.protocol.operator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.InstanceDetail;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.Silence;
import dev.matriarch.protocol.status.failover.FailoverLog;
import dev.matriarch.protocol.status.server.WritePathStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RoleChangeRulesTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");

  @Test
  void aMemberWithMoreWalThanTheStandbyLeaderIsNamed() {
    assertThat(discarded(Statuses.at(B, "0/300"), true))
        .contains("b has more WAL than a", "--candidate b");
  }

  @Test
  void aMemberThatIsOnlyAheadOfTheLeadersLastStatusIsNotNamed() {
    assertThat(discarded(Statuses.at(B, "0/200"), true)).isEmpty();
  }

  @Test
  void anUnreachableMemberIsNamedUnlessItIsAWitness() {
    assertThat(discarded(Statuses.at(B, "0/100"), false)).contains("b reports no WAL position");
    assertThat(discarded(Statuses.of(B), false)).isEmpty();
  }

  private static String discarded(MemberStatus other, boolean isReachable) {
    var members = new TreeMap<NodeId, MemberStatus>();
    var unreachable = new TreeMap<NodeId, Silence>();
    if (isReachable) {
      members.put(B, other);
    } else {
      unreachable.put(B, new Silence(Instant.EPOCH, Optional.of(other)));
    }
    var view =
        new NodeView(
            "west",
            Statuses.at(A, "0/100"),
            InstanceDetail.NONE,
            true,
            Duration.ZERO,
            Optional.of(A),
            Optional.empty(),
            members,
            unreachable,
            List.of(A, B),
            Optional.empty(),
            Optional.empty(),
            DynamicSettings.builder().build(),
            Duration.ZERO,
            "stay",
            WritePathStatus.HEALTHY,
            FailoverLog.EMPTY,
            Optional.empty());
    return String.join(
        " ", RoleChangeRules.discardedWal(view, new Position(1, Lsn.parse("0/200"))));
  }
}
