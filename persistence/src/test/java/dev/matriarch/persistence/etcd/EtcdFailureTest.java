package dev.matriarch.persistence.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.config.settings.EtcdSettings;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.EtcdWrite.Outcome;
import dev.matriarch.protocol.etcd.key.KeyLease;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.model.Lsn;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Three members of etcd, of which one is away, frozen, or behind a bad connection. */
@Tag("etcd")
class EtcdFailureTest {
  private static final EtcdWrite REPORT =
      new EtcdWrite(
          List.of(),
          List.of(new EtcdChange.PutStatus(new StatusKey(new Lsn(7), Map.of(), Set.of()))));

  private static Optional<EtcdServers> started = Optional.empty();

  @BeforeAll
  static void start() throws IOException {
    started = Optional.of(EtcdServers.start(3));
  }

  @AfterAll
  static void end() {
    started.ifPresent(EtcdServers::close);
  }

  private static EtcdServers servers() {
    return started.orElseThrow();
  }

  /** All members, this one first. */
  private static List<URI> from(int first) {
    var order = new ArrayList<>(servers().clients());
    Collections.swap(order, 0, first);
    return order;
  }

  @Tag("timing")
  @Test
  void aFrozenLeaderOfEtcdCostsSecondsAndNoLease() throws EtcdCallException {
    var leader = servers().leader();
    try (var store = new EtcdStore(EtcdServers.settings(from(leader)))) {
      var lease = store.grant(Duration.ofSeconds(20));
      var frozen = System.nanoTime();
      servers().freeze(leader);
      try {
        var renewed = new ArrayList<KeyLease>();
        EtcdServers.await(
            "another leader that renews the lease",
            () -> {
              try {
                store.renew(lease.id()).ifPresent(renewed::add);
              } catch (EtcdCallException e) {
                assertThat(e).hasMessageStartingWith("etcd is unavailable: http://");
              }
              return !renewed.isEmpty();
            });
        assertThat(Duration.ofNanos(System.nanoTime() - frozen)).isLessThan(Duration.ofSeconds(10));
        assertThat(renewed.getFirst().raftTerm()).isGreaterThan(lease.raftTerm());
        assertThat(store.write(REPORT)).isInstanceOf(Outcome.Done.class);
      } finally {
        servers().thaw(leader);
      }
      assertThat(store.renew(lease.id())).isPresent();
      EtcdServers.await(
          "the thawed member to follow the new leader",
          () -> {
            var status = servers().post(leader, "/v3/maintenance/status", "{}");
            return status.has("leader")
                && !status.path("leader").equals(status.path("header").path("member_id"));
          });
    }
  }

  @Test
  void anEtcdThatStaysSlowIsWrittenTo() throws IOException {
    try (var relay = new Relay(servers().clients().getFirst());
        var store =
            new EtcdStore(
                new EtcdSettings(
                    EtcdServers.PREFIX,
                    List.of(relay.address()),
                    Optional.empty(),
                    true,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    EtcdSettings.Verification.FULL))) {
      EtcdServers.await("a read", () -> failure(store).isEmpty());

      relay.delayAnswers(Duration.ofMillis(1_500));

      assertThat(IntStream.range(0, 8).anyMatch(_ -> store.write(REPORT) instanceof Outcome.Done))
          .isTrue();
    }
  }

  @Test
  void readsAndWritesSucceedWhileOneEtcdMemberIsDown() throws EtcdCallException {
    var follower = (servers().leader() + 1) % 3;
    try (var store = new EtcdStore(EtcdServers.settings(from(follower)))) {
      servers().kill(follower);
      try {
        assertThat(store.write(REPORT)).as("nobody took it there").isInstanceOf(Outcome.Done.class);
        assertThat(store.read().status().value()).isPresent();
      } finally {
        servers().startAgain(follower);
      }
    }
  }

  @Test
  void aChangeWhoseAnswerIsLostIsUnknownAndMadeOnce() throws IOException, EtcdCallException {
    var member = servers().clients().getFirst();
    try (var relay = new Relay(member);
        var store = new EtcdStore(EtcdServers.settings(List.of(relay.address(), member)))) {
      var before = store.read().revision();
      relay.loseAnswers(true);
      assertThat(store.write(REPORT))
          .isInstanceOfSatisfying(
              Outcome.Unknown.class,
              it -> assertThat(it.reason()).contains(relay.address().toString()));
      var after = store.read();
      assertThat(after.revision()).isEqualTo(before + 1);
      assertThat(after.status().modified()).isEqualTo(after.revision());
    }
  }

  /** Neither end hears of it: the kernel would notice after minutes. */
  @Test
  void aWatchThatStopsReportingIsRestarted() throws IOException, EtcdCallException {
    var member = servers().clients().getFirst();
    var bell = new Semaphore(0);
    try (var relay = new Relay(member);
        var store = new EtcdStore(EtcdServers.settings(List.of(relay.address())));
        var other = new EtcdStore(servers().settings())) {
      store.watch(bell::release);
      EtcdServers.await("its begin", bell::tryAcquire);
      relay.killLines();
      assertThat(other.write(REPORT)).isInstanceOf(Outcome.Done.class);
      EtcdServers.await(
          "a new watch",
          () -> {
            try {
              assertThat(store.read().status().value()).isPresent();
            } catch (EtcdCallException e) {
              // It asks on a new connection next.
            }
            return bell.tryAcquire();
          });
    }
  }

  /** As after a restore: the cluster ID is the same, and the term starts again. */
  @Test
  void anEtcdThatLostItsHistoryIsNamedAsRestored() throws IOException {
    try (var single = EtcdServers.start(1);
        var store = new EtcdStore(single.settings())) {
      EtcdServers.await("the first election", () -> failure(store).isEmpty());
      single.kill(0);
      single.startAgain(0); // for a higher term
      EtcdServers.await("a read", () -> failure(store).isEmpty());

      single.kill(0);
      single.startEmpty(0);

      EtcdServers.await(
          "the refusal",
          () -> failure(store).filter(it -> it.contains("restored from a backup")).isPresent());
      assertThatThrownBy(() -> store.grant(Duration.ofSeconds(5)))
          .hasMessageContaining("Restart all agents");
    }
  }

  private static Optional<String> failure(EtcdStore store) {
    try {
      var _ = store.read();
      return Optional.empty();
    } catch (EtcdCallException e) {
      return Optional.of(e.toString());
    }
  }
}
