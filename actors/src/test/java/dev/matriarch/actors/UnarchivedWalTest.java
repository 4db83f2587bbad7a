package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestMount;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.slot.ArchiveRetention;
import dev.matriarch.protocol.status.MemberStatus;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Real standbys keep the WAL that the primary cannot archive. A segment has 1 MB. */
@Tag("archive")
class UnarchivedWalTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final int MORE_THAN_WAL_KEEP_SIZE = 24;
  private static final String SLOT =
      " FROM pg_replication_slots WHERE slot_name = '%s'".formatted(ArchiveRetention.SLOT);

  private final ActorTestKit kit = TestSystem.create();
  private final TestAgent.Hub hub = new TestAgent.Hub(kit);
  private final List<AutoCloseable> resources = new ArrayList<>();
  private Path archive;
  private TestAgent a;
  private Optional<String> identifier = Optional.empty();

  @BeforeEach
  void start() throws Exception {
    archive = TestPlace.directory("matriarch-archive");
    resources.add(() -> TestPlace.delete(archive));
    Files.setPosixFilePermissions(archive, PosixFilePermissions.fromString("rwxrwxrwx"));
    a = agent("a", TestPlace.directory("matriarch-actors"), "");
    a.leads(a.record(1, A, 1, identifier));
    identifier = Optional.of(a.systemIdentifier());
    a.leads(a.record(1, A, 1, identifier), Set.of(A, B));
    a.isReady();
    a.host.execute("CREATE TABLE t (n int)");
  }

  @AfterEach
  void stop() throws Exception {
    kit.shutdownTestKit();
    for (var resource : resources.reversed()) {
      resource.close();
    }
  }

  @Test
  @Tag("postgres")
  void theSuccessorOfADeadPrimaryArchivesALongBacklog() throws Exception {
    var b = standby("b");
    var archived = write(1, a, b).getFirst();
    TestHost.eventually(
        "the standby removes archived WAL",
        () -> {
          var _ = write(8, a, b);
          return Files.notExists(wal(b, archived));
        });
    var backlog = breakArchiveAndWrite(b);
    assertThat(b.view().self().slots().orElseThrow().find(ArchiveRetention.SLOT)).isEmpty();
    assertThat(b.view().detail().slots()).noneMatch(it -> it.name().equals(ArchiveRetention.SLOT));
    assertThat(condition(b)).isEmpty();

    kill(a);
    b.leads(b.record(2, B, 2, identifier));
    b.isReady();
    TestHost.eventually(
        "the primary has dropped the slot", () -> b.host.answers("SELECT count(*)" + SLOT, "0"));
    b.host.execute("CHECKPOINT");

    repairArchiveAndAwait(b, backlog);
  }

  @Test
  void theBacklogSurvivesASwitchoverAndTheDeathOfTheSuccessor() throws Exception {
    var b = standby("b");
    var c = standby("c");
    var backlog = new ArrayList<>(breakArchiveAndWrite(b, c));

    assertThat(switchOver(b, c)).isEqualTo("Successfully switched over to \"b\"");
    kill(a);
    backlog.addAll(write(MORE_THAN_WAL_KEEP_SIZE, b, c));
    kill(b);
    c.leads(c.record(3, c.host.name(), 3, identifier));
    c.isReady();

    repairArchiveAndAwait(c, backlog);
  }

  @Test
  void aSwitchoverToAStandbyThatIsNewerThanTheBacklogSaysSo() throws Exception {
    var _ = breakArchiveAndWrite();
    var b = standby("b");
    TestHost.eventually(
        "the leader knows it",
        () ->
            a.view().statusIfReachable(B).orElseThrow().conditions().orElseThrow().stream()
                .anyMatch(it -> it.has(ConditionCode.UNARCHIVED_WAL_MISSING)));

    assertThat(switchOver(b))
        .startsWith(
            "Successfully switched over to \"b\"; b does not have all WAL that a has not archived");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStandbyArchivesWhatTheSuccessorOfADeadPrimaryLacks(boolean afterRestart) throws Exception {
    var c = standby("c");
    var backlog = breakArchiveAndWrite(c);
    var late = standby("b");
    var _ = write(1, a, late, c);
    TestHost.eventually("b lacks the backlog", () -> condition(late).isPresent());

    kill(a);
    var b = afterRestart ? restarted(late) : late;
    Files.delete(archive.resolve("down"));
    var record = b.record(2, B, 2, identifier);
    b.leads(record);
    c.hears(new LeaseView.Theirs(B, record));

    for (var segment : backlog) {
      TestHost.eventually(segment + " is archived", () -> Files.exists(archive.resolve(segment)));
      assertThat(archive.resolve(segment)).hasSameBinaryContentAs(wal(a, segment));
    }
    TestHost.eventually("the gap is filled", () -> b.host.postgres.archiveGap().gaps().isEmpty());
    TestHost.eventually(
        "c keeps no copies", () -> c.host.postgres.unarchivedWal().directories().isEmpty());
  }

  @Test
  void aStandbyLeavesHalfOfItsDiskFreeAndRetainsAgainWhenTheArchiveWorks() throws Exception {
    var root = TestPlace.directory("matriarch-actors");
    resources.add(() -> TestPlace.delete(root));
    var disk = TestMount.at(root, 200);
    resources.add(disk);
    var b = standby("b", Files.createDirectory(disk.path().resolve("b")), "");
    var store = Files.getFileStore(disk.path());
    disk.resize(Math.toIntExact(200 - (store.getUsableSpace() >> 20) + 70));

    var backlog = new ArrayList<>(breakArchiveAndWrite(b));
    assertThat(wal(b, backlog.getFirst())).exists();
    // More than the disk has room for.
    for (var round = 0; round < 8; round++) {
      backlog.addAll(write(8, a, b));
      TestHost.eventually(
          "the slot retains no more than is free",
          () ->
              Long.parseLong(b.host.query("SELECT pg_last_wal_replay_lsn() - restart_lsn" + SLOT))
                  <= store.getUsableSpace() + (2 << 20));
    }

    assertThat(wal(b, backlog.getFirst())).doesNotExist();
    assertThat(store.getUsableSpace()).isGreaterThan(20 << 20);
    assertThat(condition(b).orElseThrow().text()).contains("half of its free disk space");
    repairArchiveAndAwait(a, backlog);
    TestHost.eventually("the condition has ended", () -> condition(b).isEmpty());
  }

  @Test
  void anInvalidatedSlotIsReportedAndReplaced() throws Exception {
    var b = standby("b", TestPlace.directory("matriarch-actors"), ", max_slot_wal_keep_size: 16MB");
    var backlog = breakArchiveAndWrite(b);

    TestHost.eventually(
        "the loss is reported",
        () -> condition(b).filter(it -> it.text().contains("invalidated")).isPresent());
    repairArchiveAndAwait(a, backlog);
    TestHost.eventually("the condition has ended", () -> condition(b).isEmpty());
    assertThat(b.host.query("SELECT wal_status" + SLOT)).isEqualTo("reserved");
  }

  private TestAgent agent(String name, Path root, String parameters) throws Exception {
    var archiving =
        ", min_wal_size: 2MB, wal_recycle: \"off\", archive_mode: \"on\", archive_command: \"test ! -e %1$s/down && cp %%p %1$s/.%%f && mv %1$s/.%%f %1$s/%%f\""
            .formatted(archive);
    // The slot of an absent member would retain the backlog too.
    var bootstrap =
        "  postgresql: {use_slots: false, parameters: {wal_keep_size: 16MB}}\n"
            + "initdb: [{wal-segsize: 1}]";
    var host = new TestHost(name, root, archiving + parameters, bootstrap, "");
    resources.add(host);
    return new TestAgent(kit, host, hub);
  }

  private TestAgent standby(String name) throws Exception {
    return standby(name, TestPlace.directory("matriarch-actors"), "");
  }

  private TestAgent standby(String name, Path root, String parameters) throws Exception {
    var standby = agent(name, root, parameters);
    standby.hears(new LeaseView.Theirs(A, a.record(1, A, 1, identifier)));
    standby.streams();
    TestHost.eventually(
        name + " has the slot", () -> standby.host.answers("SELECT count(*)" + SLOT, "1"));
    return standby;
  }

  /** Returns the unarchived segments. */
  private List<String> breakArchiveAndWrite(TestAgent... standbys) throws Exception {
    var last = write(1, a).getFirst();
    TestHost.eventually("the archive works", () -> Files.exists(archive.resolve(last)));
    Files.createFile(archive.resolve("down"));
    return write(MORE_THAN_WAL_KEEP_SIZE, a, standbys);
  }

  /** Afterwards the standbys remove all WAL that the slot does not retain. */
  private List<String> write(int segments, TestAgent primary, TestAgent... standbys)
      throws Exception {
    var names = new ArrayList<String>();
    for (var i = 0; i < segments; i++) {
      primary.host.execute("INSERT INTO t VALUES (1)");
      names.add(primary.host.query("SELECT pg_walfile_name(pg_switch_wal())"));
    }
    primary.host.execute("CHECKPOINT");
    var end = primary.host.query("SELECT pg_current_wal_lsn()");
    for (var standby : standbys) {
      var hasAll = "SELECT pg_last_wal_replay_lsn() >= '%s'".formatted(end);
      TestHost.eventually("the standby has all WAL", () -> standby.host.answers(hasAll, "t"));
      standby.host.execute("CHECKPOINT");
    }
    return names;
  }

  /** Returns the answer to the operator. */
  private String switchOver(TestAgent successor, TestAgent... others) throws Exception {
    var answers = kit.<OperatorAnswer>createTestProbe();
    var name = successor.host.name();
    a.forgetTold();
    a.supervisor.tell(
        new Supervisor.Switch(
            new SwitchoverRequest(
                SwitchoverRequest.Kind.SWITCHOVER, Optional.of(A), Optional.of(name)),
            false,
            answers.ref()));
    TestHost.eventually("the primary has stopped", () -> a.host.control().equals("SHUT_DOWN"));
    var record = a.record(2, name, 2, identifier);
    successor.leads(record);
    a.hears(new LeaseView.Theirs(name, record));
    for (var other : others) {
      other.hears(new LeaseView.Theirs(name, record));
    }
    successor.isReady();
    return answers.receiveMessage(TestHost.PATIENCE).text();
  }

  /** The new agent never hears of the dead primary. */
  private TestAgent restarted(TestAgent member) {
    kit.stop(member.supervisor);
    hub.ref.tell(new Members.Publish(MemberStatus.builder(A).build()));
    return new TestAgent(kit, member.host, hub);
  }

  private void kill(TestAgent member) {
    kit.stop(member.supervisor);
    member.host.postgres.stop(true);
  }

  private void repairArchiveAndAwait(TestAgent primary, List<String> segments) throws Exception {
    Files.delete(archive.resolve("down"));
    // The end of a segment wakes the archiver.
    var last = write(1, primary).getFirst();
    TestHost.eventually("the archive works", () -> Files.exists(archive.resolve(last)));
    assertThat(segments)
        .allMatch(it -> Files.exists(wal(primary, it)) || Files.exists(archive.resolve(it)));
    for (var segment : segments) {
      TestHost.eventually(segment + " is archived", () -> Files.exists(archive.resolve(segment)));
    }
  }

  private static Path wal(TestAgent member, String segment) {
    return member.host.dataDir().resolve("pg_wal").resolve(segment);
  }

  private static Optional<Condition> condition(TestAgent member) {
    return member.view().self().conditions().orElse(List.of()).stream()
        .filter(it -> it.has(ConditionCode.UNARCHIVED_WAL_MISSING))
        .findFirst();
  }
}
