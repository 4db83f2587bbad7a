package dev.matriarch.protocol.lifecycle.state.heard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class HeardMembersTest {
  private static final NodeId A = new NodeId("a");

  @Test
  void aStandbyIsComparedWithTheLeadersPositionFromBeforeItsObservation() {
    var heard = HeardMembers.NOBODY;
    heard = heard.looked(leader(A, "0/100"));
    assertThat(heard.endOf(A)).as("heard while it was looked at").isEmpty();
    heard = heard.looked(leader(A, "0/200"));
    assertThat(heard.endOf(A)).contains(Lsn.parse("0/100"));
    heard = heard.looked(leader(A, "0/300"));
    assertThat(heard.endOf(A)).contains(Lsn.parse("0/200"));
  }

  @Test
  void thePositionOfAnEarlierLeaderDoesNotCount() {
    var heard = HeardMembers.NOBODY;
    heard = heard.looked(leader(A, "0/100"));
    heard = heard.looked(leader(new NodeId("b"), "0/50"));
    assertThat(heard.endOf(new NodeId("b"))).isEmpty();
    heard = heard.looked(Optional.empty());
    assertThat(heard.endOf(new NodeId("b"))).contains(Lsn.parse("0/50"));
  }

  private static Optional<MemberStatus> leader(NodeId node, String end) {
    return Optional.of(Statuses.at(node, end));
  }
}
