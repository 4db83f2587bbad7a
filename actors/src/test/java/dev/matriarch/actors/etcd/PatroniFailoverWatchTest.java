package dev.matriarch.actors.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.Departure;
import dev.matriarch.protocol.etcd.key.Entry;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.key.MemberKey;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.etcd.PatroniFailover;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The member a leads, b runs Patroni, and c runs Matriarch. */
class PatroniFailoverWatchTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");

  private final PatroniFailoverWatch watch = new PatroniFailoverWatch();
  private final Map<NodeId, MemberKey> members =
      new HashMap<>(Map.of(A, member(A, false), B, member(B, false), C, member(C, true)));
  private Entry<FailoverKey> request = Entry.absent();
  private Entry<StatusKey> status = Entry.absent();
  private Duration now = Duration.ofHours(1);

  @BeforeEach
  void seeTheLeader() {
    assertThat(read(Optional.of(A))).as("the first leader that an agent sees").isEmpty();
  }

  @Test
  void aReleaseWithoutARequestIsAFailover() {
    assertThat(handOverTo(B)).contains(new PatroniFailover(A, B, now));
  }

  @Test
  void aRequestedChangeIsNone() {
    requestSwitchover();
    assertThat(handOverTo(B)).isEmpty();
  }

  @Test
  void aLeaderThatIsLostBeforeItsSwitchoverFailsOver() {
    requestSwitchover();
    members.remove(A);
    assertThat(read(Optional.of(B))).isPresent();
  }

  @Test
  void theReasonOfAMatriarchLeaderDecides() {
    stepDown(Departure.STOPPING);
    assertThat(handOverTo(B)).isEmpty();
  }

  @Test
  void aStepDownAfterAFailureIsAFailoverAlthoughItNamesASuccessor() {
    requestSwitchover();
    stepDown("no commit has succeeded for 10 s");
    assertThat(handOverTo(B)).isPresent();
  }

  @Test
  void aMatriarchWinnerReportsItsFailoverItself() {
    assertThat(handOverTo(C)).isEmpty();
  }

  @Test
  void aChangeDuringALongLossOfEtcdIsNotJudged() {
    now = now.plusMinutes(5);
    assertThat(read(Optional.of(B))).isEmpty();
  }

  private void requestSwitchover() {
    var key = new FailoverKey(Optional.of(A), Optional.of(B), Optional.empty());
    request = new Entry<>(Optional.of(key), 2);
    read(Optional.of(A));
  }

  private void stepDown(String reason) {
    status = new Entry<>(Optional.of(StatusKey.NOTHING.withReason(Optional.of(reason))), 3);
  }

  /** Patroni clears the request and writes the status when it has won. */
  private Optional<PatroniFailover> handOverTo(NodeId winner) {
    read(Optional.empty());
    request = new Entry<>(Optional.of(FailoverKey.NONE), 5);
    status = new Entry<>(Optional.of(StatusKey.NOTHING), 6);
    return read(Optional.of(winner));
  }

  private Optional<PatroniFailover> read(Optional<NodeId> leader) {
    now = now.plusSeconds(1);
    return watch.look(
        new EtcdKeys(
            9,
            1,
            Entry.absent(),
            leader.map(it -> new LeaderKey(it.value(), 1, it.equals(A) ? 1 : 4)),
            members,
            Entry.absent(),
            request,
            Entry.absent(),
            Entry.absent(),
            status,
            Entry.absent(),
            Entry.absent()),
        now);
  }

  private static MemberKey member(NodeId node, boolean runsMatriarch) {
    return new MemberKey(MemberStatus.builder(node).build(), runsMatriarch, 1);
  }
}
