package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.link.AddressBook;
import dev.matriarch.actors.link.Peers;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.KnownMembers;
import dev.matriarch.protocol.record.MemberList;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.Silence;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.status.failover.EarlyFollowers;
import dev.matriarch.protocol.status.failover.Warmth;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class MembersTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration HALF_SECOND = Duration.ofMillis(500);
  private static final Duration GATHERED = Duration.ofMillis(50);

  private final AtomicReference<Duration> clock = new AtomicReference<>(Duration.ofHours(1));
  private final AddressBook book =
      new AddressBook(
          KnownMembers.atStart(
              A, new TreeMap<>(Map.of(A, address(A), B, address(B))), MemberList.NONE),
          _ -> {});
  private ActorTestKit kit;
  private ManualTime time;
  private TestProbe<Members.Command> peer;
  private TestProbe<Members.Heard> watcher;
  private final Latest<SortedMap<NodeId, Silence>> silent = new Latest<>(new TreeMap<>());
  private ActorRef<Members.Command> members;

  @BeforeEach
  void start() {
    kit = TestSystem.withManualTime();
    time = ManualTime.get(kit.system());
    peer = kit.createTestProbe();
    watcher = kit.createTestProbe();
    silent.set(Members.unheard(A, Set.of(A, B), Optional.empty()));
    members =
        kit.spawn(
            Members.create(
                Peers.of(Map.of(B, peer.ref())), book, watcher.ref()::tell, silent, clock::get));
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void theLocalStatusIsSentOnChangeAndEverySecond() {
    var first = Statuses.at(A, "0/1");
    members.tell(new Members.Publish(first));
    peer.expectMessage(told(first));
    members.tell(new Members.Publish(first));
    var second = Statuses.at(A, "0/2");
    members.tell(new Members.Publish(second));
    pass(GATHERED);
    // No message in between: an unchanged status is not sent early.
    peer.expectMessage(told(second));
    pass(SECOND);
    peer.expectMessage(told(second));
    pass(SECOND);
    peer.expectMessage(told(second));
  }

  @Test
  void rapidStatusChangesAreSentAsOneMessage() {
    publish(warm(1), warm(2), warm(3), warm(4));
    peer.expectMessage(told(warm(1)));
    pass(GATHERED);
    peer.expectMessage(told(warm(4)));
    pass(GATHERED);
    publish(warm(5));
    peer.expectMessage(told(warm(5)));
  }

  @Test
  void walPositionsAloneAreSentOnceInHalfASecond() {
    publish("0/1", "0/2");
    peer.expectMessage(told(Statuses.at(A, "0/1")));
    pass(GATHERED);
    peer.expectMessage(told(Statuses.at(A, "0/2")));
    pass(GATHERED);
    publish("0/3");
    pass(HALF_SECOND);
    publish("0/4");
    peer.expectMessage(told(Statuses.at(A, "0/4")));
  }

  @Test
  void theWatcherGetsTheWalPositionsOfAllMembersTogether() {
    tell(Statuses.at(A, "0/1"), Statuses.at(B, "0/1"));
    members.tell(told(Statuses.at(B, "0/2")));
    members.tell(told(Statuses.at(B, "0/3")));
    pass(HALF_SECOND);
    assertThat(watcher.receiveMessage().members()).containsEntry(B, Statuses.at(B, "0/3"));
  }

  @Test
  void inASwitchoverOnlyAwaitedChangesPrecedeTheRegularMessage() {
    var moves = Optional.of(new EarlyFollowers(new NodeId("c"), Set.of(A)));
    tell(warm(1), StatusBuilder.standby(B, 1).earlyFollowers(moves).build());
    pass(GATHERED);
    var unobserved = MemberStatus.builder(A).state(PgState.RUNNING).role(PgRole.REPLICA).build();
    var moved = StatusBuilder.standby(A, 2).upstream(new NodeId("c")).build();
    publish(warm(2), unobserved, moved);
    peer.expectMessage(told(moved));
    var advanced = StatusBuilder.standby(A, 3).upstream(new NodeId("c")).build();
    publish(advanced);
    pass(SECOND);
    peer.expectMessage(told(advanced));
  }

  @Test
  void theSwitchoverOfASilentLeaderDelaysNoChange() {
    var moves = Optional.of(new EarlyFollowers(new NodeId("c"), Set.of(A)));
    tell(warm(1), StatusBuilder.standby(B, 1).earlyFollowers(moves).build());
    for (var second = 0; second < 4; second++) {
      pass(SECOND);
      peer.expectMessage(told(warm(1)));
    }

    publish(warm(2));

    peer.expectMessage(told(warm(2)));
  }

  private static MemberStatus warm(int cachedBytes) {
    return StatusBuilder.standby(A, 1).warmth(new Warmth(10, cachedBytes, 0)).build();
  }

  @Test
  void aServerStartIsAnnouncedAtOnce() {
    var stopped = Statuses.of(A);
    members.tell(new Members.Publish(stopped));
    peer.expectMessage(told(stopped));
    publish("0/1");
    peer.expectMessage(told(Statuses.at(A, "0/1")));
  }

  @Test
  void theOldHostOfAReplacedMemberIsIgnored() {
    var moved = new Endpoint("elsewhere", 7400);
    var list = book.known().change(B, Optional.of(moved), 1).list();
    var current = Statuses.at(B, "0/2");
    members.tell(
        new Members.Told(current, new AddressBook.Announcement(moved, list, Optional.empty())));
    assertThat(watcher.receiveSeveralMessages(2).getLast().members()).containsEntry(B, current);
    members.tell(told(Statuses.at(B, "0/1")));
    publish("0/3");
    assertThat(watcher.receiveMessage().members()).containsEntry(B, current);
    assertThat(book.addresses()).containsEntry(B, moved);
  }

  private static Endpoint address(NodeId node) {
    return new Endpoint(node.value(), 7400);
  }

  private static Members.Told told(MemberStatus status) {
    return new Members.Told(
        status,
        new AddressBook.Announcement(address(status.node()), MemberList.NONE, Optional.empty()));
  }

  private void publish(MemberStatus... statuses) {
    for (var status : statuses) {
      members.tell(new Members.Publish(status));
    }
  }

  private void publish(String... positions) {
    for (var position : positions) {
      members.tell(new Members.Publish(Statuses.at(A, position)));
    }
  }

  @Test
  void nothingIsSentBeforeTheFirstStatus() {
    pass(SECOND.multipliedBy(3));
    var status = Statuses.at(A, "0/1");
    members.tell(new Members.Publish(status));
    peer.expectMessage(told(status));
  }

  @Test
  void theWatcherHearsOfChangesOnly() {
    var status = Statuses.at(B, "0/1");
    members.tell(told(status));
    assertThat(watcher.receiveMessage().members()).containsOnly(Map.entry(B, status));
    members.tell(told(status));
    var changed = Statuses.of(B);
    members.tell(told(changed));
    assertThat(watcher.receiveMessage().members()).containsOnly(Map.entry(B, changed));
    watcher.expectNoMessage(Duration.ZERO);
  }

  @Test
  void aSilentMemberIsReportedThenForgottenAndCanReturn() {
    assertThat(silent.get().get(B)).extracting(Silence::last).isEqualTo(Optional.empty());
    members.tell(new Members.ForgetAfter(SECOND.multipliedBy(3)));
    tell(Statuses.at(A, "0/1"), Statuses.at(B, "0/1"));
    assertThat(silent.get()).isEmpty();
    passAndTell(2);
    assertThat(watcher.receiveMessage().members()).as("decisions rest on it").containsKey(B);
    assertThat(silent.get()).containsOnlyKeys(B);
    assertThat(silent.get().get(B))
        .extracting(Silence::last)
        .isEqualTo(Optional.of(Statuses.at(B, "0/1")));
    var other = Statuses.at(B, "0/2");
    members.tell(told(other));
    assertThat(watcher.receiveMessage().members()).containsEntry(B, other);
    assertThat(silent.get()).isEmpty();
    passAndTell(3);
    assertThat(watcher.receiveMessage().members()).containsOnlyKeys(A, B);
    var since = silent.get();
    watcher.expectNoMessage(Duration.ZERO);
    passAndTell(1);
    assertThat(watcher.receiveMessage().members()).containsOnlyKeys(A);
    assertThat(silent.get()).isEqualTo(since);
    members.tell(told(other));
    assertThat(watcher.receiveMessage().members()).containsOnlyKeys(A, B);
  }

  @Test
  void aNodeNeverForgetsItself() {
    tell(Statuses.at(A, "0/1"), Statuses.at(B, "0/1"));
    passAndTell(20);
    assertThat(watcher.receiveMessage().members()).containsOnlyKeys(A, B);
    assertThat(watcher.receiveMessage().members()).containsOnlyKeys(A);
    assertThat(silent.get()).containsOnlyKeys(B);
    watcher.expectNoMessage(Duration.ZERO);
  }

  private void tell(MemberStatus mine, MemberStatus other) {
    members.tell(new Members.Publish(mine));
    members.tell(told(other));
    assertThat(watcher.receiveMessage().members()).containsOnlyKeys(A);
    assertThat(watcher.receiveMessage().members()).containsOnlyKeys(A, B);
    peer.receiveMessage();
  }

  /**
   * Advances time. Each periodic status shows that the actor has processed all earlier messages.
   */
  private void passAndTell(int seconds) {
    for (var i = 0; i < seconds; i++) {
      pass(SECOND);
      peer.receiveMessage();
    }
  }

  private void pass(Duration duration) {
    clock.updateAndGet(it -> it.plus(duration));
    time.timePasses(duration);
  }
}
