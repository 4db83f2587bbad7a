package dev.matriarch.persistence.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.protocol.etcd.key.Entry;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdKey;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.EtcdWrite.Condition;
import dev.matriarch.protocol.etcd.key.EtcdWrite.Outcome;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.etcd.key.SyncKey;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One real etcd, and what the lease of a cluster needs of it. */
@Tag("etcd")
class EtcdStoreTest {
  private static final NodeId N1 = new NodeId("n1");
  private static final Duration TTL = Duration.ofSeconds(30);
  private static final StatusKey STATUS =
      new StatusKey(new Lsn(67_110_568), Map.of("n2", new Lsn(67_110_000)), Set.of("n2"));

  private static Optional<EtcdServers> servers = Optional.empty();
  private Store store = new EtcdStore(EtcdServers.settings(List.of()));

  @BeforeAll
  static void start() throws IOException {
    servers = Optional.of(EtcdServers.start(1));
  }

  @AfterAll
  static void end() {
    servers.ifPresent(EtcdServers::close);
  }

  @BeforeEach
  void open() {
    store = new EtcdStore(servers.orElseThrow().settings());
    for (var key : EtcdKey.values()) {
      assertThat(write(List.of(), new EtcdChange.Delete(key))).isInstanceOf(Outcome.Done.class);
    }
  }

  @AfterEach
  void close() {
    store.close();
  }

  private Outcome write(List<Condition> conditions, EtcdChange... changes) {
    return store.write(new EtcdWrite(conditions, List.of(changes)));
  }

  @Test
  void anEmptyEtcdHasNoKeysOfTheCluster() throws EtcdCallException {
    var keys = store.read();
    assertThat(keys.leader()).isEmpty();
    assertThat(keys.initialize()).isEqualTo(Entry.absent());
    assertThat(keys.members()).isEmpty();
    assertThat(keys.raftTerm()).isPositive();
  }

  @Test
  void keysThatAreWrittenTogetherHaveOneRevision() throws EtcdCallException {
    var lease = store.grant(TTL);
    assertThat(lease.ttl()).isEqualTo(TTL);
    var sync = new SyncKey(Optional.of(N1), Set.of(new NodeId("n2")), 0);
    var done =
        write(
            List.of(new Condition.LedSince(0)),
            new EtcdChange.PutLeader("n1", lease.id()),
            new EtcdChange.PutStatus(STATUS),
            new EtcdChange.PutSync(sync));
    var keys = store.read();
    assertThat(done).isEqualTo(new Outcome.Done(keys.revision(), keys.raftTerm()));
    assertThat(keys.leader()).contains(new LeaderKey("n1", lease.id(), keys.revision()));
    assertThat(keys.status()).isEqualTo(new Entry<>(Optional.of(STATUS), keys.revision()));
    assertThat(keys.sync()).isEqualTo(new Entry<>(Optional.of(sync), keys.revision()));
  }

  @Test
  void oneOfTwoCandidatesGetsTheLeadersKey() throws EtcdCallException {
    var one = store.grant(TTL);
    var other = store.grant(TTL);
    var vacant = List.<Condition>of(new Condition.LedSince(0));
    assertThat(write(vacant, new EtcdChange.PutLeader("n1", one.id())))
        .isInstanceOf(Outcome.Done.class);
    assertThat(write(vacant, new EtcdChange.PutLeader("n2", other.id())))
        .isEqualTo(new Outcome.Refused());
    assertThat(store.read().leader().orElseThrow().name()).isEqualTo("n1");
  }

  @Test
  void eachConditionKeepsAWriteBackThatComesTooLate() throws EtcdCallException {
    var lease = store.grant(TTL).id();
    write(List.of(), new EtcdChange.PutLeader("n1", lease), new EtcdChange.PutStatus(STATUS));
    var read = store.read();
    var since = read.leader().orElseThrow().created();
    var renewal =
        List.<Condition>of(
            new Condition.LedBy("n1"),
            new Condition.LedUnder(lease),
            new Condition.LedSince(since),
            new Condition.Unmodified(EtcdKey.STATUS, read.status().modified()));
    var putStatus = new EtcdChange.PutStatus(STATUS);
    assertThat(write(renewal, putStatus)).isInstanceOf(Outcome.Done.class);
    assertThat(write(renewal, putStatus)).as("status has changed").isEqualTo(new Outcome.Refused());
    for (var wrong :
        List.of(
            new Condition.LedBy("n2"),
            new Condition.LedUnder(lease + 1),
            new Condition.LedSince(since + 1),
            new Condition.Unmodified(EtcdKey.CONFIG, 1))) {
      assertThat(write(List.of(wrong), putStatus)).as("%s", wrong).isEqualTo(new Outcome.Refused());
    }
  }

  @Test
  void aLeaseThatIsOverTakesItsKeysAlongAndIsNotRenewed() throws EtcdCallException {
    var lease = store.grant(Duration.ofMillis(1_001));
    assertThat(lease.ttl()).as("never below two seconds").isEqualTo(Duration.ofSeconds(2));
    write(List.of(), new EtcdChange.PutLeader("n1", lease.id()));
    assertThat(store.renew(lease.id()).orElseThrow().ttl()).isEqualTo(lease.ttl());
    EtcdServers.await("the end of the lease", () -> leader().isEmpty());
    assertThat(store.renew(lease.id())).isEmpty();
    assertThat(write(List.of(), new EtcdChange.PutLeader("n1", lease.id())))
        .isEqualTo(new Outcome.Refused());
  }

  private Optional<LeaderKey> leader() {
    try {
      return store.read().leader();
    } catch (EtcdCallException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void theBellRingsForAChangeOfThisClusterOnly() throws InterruptedException {
    var bell = new Semaphore(0);
    store.watch(bell::release);
    assertThat(bell.tryAcquire(10, TimeUnit.SECONDS)).as("it begins").isTrue();
    write(List.of(), new EtcdChange.PutStatus(STATUS));
    assertThat(bell.tryAcquire(10, TimeUnit.SECONDS)).as("a change").isTrue();
    // A broken watch also rings, once a second.
    assertThat(bell.tryAcquire(1500, TimeUnit.MILLISECONDS)).as("nothing changes").isFalse();
  }

  @Test
  void theErrorForARefusedConnectionNamesTheAddress() {
    var nowhere = URI.create("http://%s:1".formatted(EtcdServers.host()));
    try (var lost = new EtcdStore(EtcdServers.settings(List.of(nowhere)))) {
      assertThatThrownBy(lost::read)
          .isInstanceOf(EtcdCallException.class)
          .hasMessage("etcd is unavailable: %s: connection refused", nowhere);
      assertThat(lost.write(new EtcdWrite(List.of(), List.of())))
          .isInstanceOf(Outcome.Unknown.class);
    }
  }
}
