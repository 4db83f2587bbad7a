package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import dev.matriarch.actors.link.AddressBook;
import dev.matriarch.actors.password.Receipt;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.JsonSize;
import dev.matriarch.config.password.RotationFile;
import dev.matriarch.config.yaml.Limits;
import dev.matriarch.postgres.wal.WalBytes;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.election.state.Candidacy;
import dev.matriarch.protocol.election.state.Confirmed;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.ScheduledSwitchover;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.operator.request.SwitchoverSchedule;
import dev.matriarch.protocol.operator.request.UpgradeRequest;
import dev.matriarch.protocol.password.Account;
import dev.matriarch.protocol.password.Rotation;
import dev.matriarch.protocol.password.Rotations;
import dev.matriarch.protocol.postgres.PendingParameter;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.FailoverSummary;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.MemberList;
import dev.matriarch.protocol.record.PreparedUpgrade;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.Version;
import dev.matriarch.protocol.record.VersionedRecord;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.settings.ServerProfile;
import dev.matriarch.protocol.slot.SlotScene;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.Access;
import dev.matriarch.protocol.status.Hindrance;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.PrimaryDuties;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.status.backup.ArchiveRepair;
import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.protocol.status.backup.RestoreTestReport;
import dev.matriarch.protocol.status.backup.SegmentRange;
import dev.matriarch.protocol.status.failover.EarlyFollowers;
import dev.matriarch.protocol.status.failover.Failover;
import dev.matriarch.protocol.status.failover.FailoverPhase;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.status.failover.Warmth;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import dev.matriarch.protocol.status.server.DiskSpace;
import dev.matriarch.protocol.status.server.Rebuilding;
import dev.matriarch.protocol.status.server.SlotReport;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import dev.matriarch.replacement.PeerCall;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.Serializers;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Messages between agents survive serialization, and fit into a frame. */
class WireMessageTest {
  private static final NodeId A = new NodeId("node-a");
  private static final NodeId B = new NodeId("node-b");
  private static final StoreId STORE = new StoreId("0b5f9c0e");
  private static final Ballot BALLOT = new Ballot(7, A, STORE);
  private static final Version VERSION = new Version(BALLOT, 3);
  private static final Position POSITION = new Position(4, Lsn.parse("AB/12345678"));
  private static final Optional<Confirmed> CONFIRMED = Optional.of(new Confirmed(7, POSITION));

  private static ActorTestKit kit;
  private static Serialization serialization;

  @BeforeAll
  static void start() {
    kit = TestSystem.create();
    serialization = SerializationExtension.get(kit.system());
  }

  @AfterAll
  static void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void everyElectionMessageArrivesAsItWasSent() {
    var samples = electionMessages();
    assertThat(samples.stream().map(Object::getClass).collect(Collectors.toSet()))
        .as("a sample of each")
        .containsExactlyInAnyOrder(ElectionMessage.class.getPermittedSubclasses());
    for (var sample : samples) {
      var message = new Election.Deliver(sample);
      assertThat(roundTrip(message)).isEqualTo(message);
    }
  }

  @Test
  void theLookupRolesRotationHasAFieldOfItsOwn() throws IOException {
    var rotation = Rotation.after(Optional.empty(), 1, "old", "new");
    var rotations = new Rotations(Map.of(Account.REWIND, rotation, Account.PGBOUNCER, rotation));
    var receipt = new Receipt(rotations, Map.of(), Optional.empty(), Optional.empty());
    var sent = new Passwords.Received(new UUID(1, 2), receipt, Optional.empty());
    assertThat(roundTrip(sent)).isEqualTo(sent);
    assertThat(
            List.of(
                new CBORMapper().readTree(bytes(sent)).toString(), RotationFile.text(rotations)))
        .allMatch(it -> it.contains("\"accounts\":{\"REWIND\":") && !it.contains("PGBOUNCER"));
  }

  @Test
  void everyStatusArrivesAsItWasSent() {
    for (var status : List.of(fullStatus(), emptyStatus())) {
      assertThat(roundTrip(told(status))).isEqualTo(told(status));
    }
  }

  @Test
  void anOperatorsRequestAndItsAnswerArriveAsTheyWereSent() {
    for (var candidate : List.of(Optional.of(B), Optional.<NodeId>empty())) {
      var request =
          new SwitchoverRequest(SwitchoverRequest.Kind.SWITCHOVER, Optional.of(A), candidate);
      var forwarded = new Operator.Forwarded(Long.MAX_VALUE, B, request);
      assertThat(roundTrip(forwarded)).isEqualTo(forwarded);
    }
    for (var candidate : List.of(Optional.of(B), Optional.<NodeId>empty())) {
      var planned = new ScheduledSwitchover("2027-03-14T02:00:00+01:00", A, candidate);
      var later =
          new Operator.ForwardedSchedule(2, B, new SwitchoverSchedule(Optional.of(planned)));
      assertThat(roundTrip(later)).isEqualTo(later);
    }
    var never = new Operator.ForwardedSchedule(3, B, new SwitchoverSchedule(Optional.empty()));
    assertThat(roundTrip(never)).isEqualTo(never);
    var options = new UpgradeRequest.Options(17, Optional.empty(), 300, false);
    var plan =
        new UpgradePlan(7, ".20270314T020000.upgrade", 15, options, A, List.of(B), Optional.of(B));
    var prepared =
        new PreparedUpgrade(new RecordChange.Replace(7, "8002", 17, 1, List.of(A)), POSITION);
    var calls =
        List.of(
            new PeerCall.Check(plan, Optional.of(List.of("wal2json"))),
            new PeerCall.Status(Optional.of(true), Optional.of(true)),
            new PeerCall.Prepare(plan),
            new PeerCall.Replay(POSITION),
            new PeerCall.Receive(plan.suffix(), 3, "AAAA"),
            new PeerCall.Link(plan, prepared, List.of("a note")),
            new PeerCall.CleanUp());
    assertThat(calls).hasSameSizeAs(PeerCall.class.getPermittedSubclasses());
    for (var call : calls) {
      var sent = new Operator.ForwardedUpgrade(-4, A, call);
      assertThat(roundTrip(sent)).isEqualTo(sent);
    }
    var answered = new Operator.Answered(1, OperatorAnswer.busy());
    assertThat(roundTrip(answered)).isEqualTo(answered);
  }

  @Test
  void anAnswerArrivesWithItsCodeAndWithoutOne() throws IOException {
    var sent = new Operator.Answered(1, OperatorAnswer.agentIsStarting());
    assertThat(roundTrip(sent)).isEqualTo(sent);

    var cbor = new CBORMapper();
    var tree = cbor.readTree(bytes(sent));
    assertThat(((ObjectNode) tree.get("answer")).remove("code")).isNotNull();
    assertThat(arrived(sent, cbor.writeValueAsBytes(tree)))
        .isEqualTo(new Operator.Answered(1, OperatorAnswer.notPossible(sent.answer().text())));
  }

  @Test
  void aStatusThatLacksWhatWasAddedLaterArrivesWithoutIt() throws IOException {
    var cbor = new CBORMapper();
    var told = told(fullStatus());
    var tree = cbor.readTree(bytes(told));
    assertThat(((ObjectNode) tree.get("status")).remove("incarnation")).isNotNull();
    assertThat(((ObjectNode) tree.get("status")).remove("ability")).isNotNull();
    assertThat(((ObjectNode) tree.get("status")).remove("trouble")).isNotNull();
    assertThat(((ObjectNode) tree.get("status")).remove("rebuilding")).isNotNull();
    assertThat(((ObjectNode) tree.get("status")).remove("scheduledRestart")).isNotNull();
    assertThat(((ObjectNode) tree.get("status")).remove("rehearsal")).isNotNull();
    var arrived = (Members.Told) arrived(told, cbor.writeValueAsBytes(tree));
    assertThat(arrived.status().incarnation()).isEmpty();
    assertThat(arrived.status().ability()).isEmpty();
    assertThat(arrived.status().trouble()).isEmpty();
    assertThat(arrived.status().rebuilding()).isEmpty();
    assertThat(arrived.status().scheduledRestart()).isEmpty();
    assertThat(arrived.status().rehearsal()).isEmpty();
    assertThat(arrived.status())
        .usingRecursiveComparison()
        .ignoringFields(
            "incarnation", "ability", "trouble", "rebuilding", "scheduledRestart", "rehearsal")
        .isEqualTo(fullStatus());
  }

  @Test
  void theSlotsOfTheLastReleaseArriveWithoutTheirUse() throws IOException {
    var cbor = new CBORMapper();
    var slots =
        new SlotReport(
            List.of(SlotScene.logical(9, 700, false, false)), Set.of(), Optional.of(Set.of("cdc")));
    var told = told(new StatusBuilder(A).slots(Optional.of(slots)).build());
    assertThat(roundTrip(told)).isEqualTo(told);
    var tree = cbor.readTree(bytes(told));
    ((ObjectNode) tree.at("/status/slots")).remove("used");
    var arrived = (Members.Told) arrived(told, cbor.writeValueAsBytes(tree));
    assertThat(arrived.status().slots().orElseThrow().slots()).isEqualTo(slots.slots());
    assertThat(arrived.status().slots().orElseThrow().used()).isEmpty();
  }

  private static Members.Told told(MemberStatus status) {
    var address = new Endpoint("fd00::1", 7400);
    var list =
        new MemberList(
            3,
            new TreeMap<>(Map.of(status.node(), address)),
            new TreeMap<>(Map.of(status.node(), List.of(new Endpoint("old", 7400)))));
    return new Members.Told(status, new AddressBook.Announcement(address, list, Optional.of(list)));
  }

  @Test
  void unknownFieldsOfAMessageAreIgnored() throws IOException {
    for (var sample : electionMessages()) {
      var sent = new Election.Deliver(sample);
      var cbor = new CBORMapper();
      var tree = cbor.readTree(bytes(sent));
      ((ObjectNode) tree).put("later", 1);
      ((ObjectNode) tree.get("message")).putObject("later").put("still", 2);
      assertThat(arrived(sent, cbor.writeValueAsBytes(tree))).isEqualTo(sent);
    }
  }

  @Test
  void unknownFieldsOfAStatusAreIgnored() throws IOException {
    var cbor = new CBORMapper();
    var told = told(fullStatus());
    var tree = cbor.readTree(bytes(told));
    ((ObjectNode) tree.get("status")).putObject("later").put("recent", true);
    assertThat(arrived(told, cbor.writeValueAsBytes(tree))).isEqualTo(told);
  }

  /** Deserializes the bytes as a message of the type of {@code sent}. */
  private static Object arrived(WireMessage sent, byte[] bytes) {
    var serializer = serialization.findSerializerFor(sent);
    return serialization
        .deserialize(bytes, serializer.identifier(), Serializers.manifestFor(serializer, sent))
        .get();
  }

  @Test
  void theDynamicConfigurationStaysReadable() {
    var sent =
        new Election.Deliver(new ElectionMessage.Accept(new VersionedRecord(VERSION, record(1))));
    var arrived =
        ((ElectionMessage.Accept) ((Election.Deliver) roundTrip(sent)).message()).value().record();
    var read = DynamicSettingsReader.read(arrived.config());
    assertThat(read.warnings()).isEmpty();
    assertThat(read.settings().parameters()).containsEntry("max_connections", "50");
    assertThat(read.settings().pgHba()).containsExactly("local all all peer");
  }

  @Test
  void aGenerationArrivesAndIsSentOnlyIfThereIsOne() {
    var replace = new RecordChange.Replace(Long.MAX_VALUE, "8002", 17, 1, List.of(A, B));
    var replaced = new VersionedRecord(VERSION, replace.apply(record(2)));
    for (var sample :
        List.of(
            new ElectionMessage.Accept(replaced),
            new ElectionMessage.Prepare(BALLOT, Optional.empty(), false, true, true))) {
      assertThat(roundTrip(new Election.Deliver(sample))).isEqualTo(new Election.Deliver(sample));
    }
    for (var sample : electionMessages()) {
      assertThat(new String(bytes(new Election.Deliver(sample)), StandardCharsets.ISO_8859_1))
          .doesNotContain("generation", "replaces");
    }
  }

  @Test
  void aRecordWithALongHistoryFitsIntoAFrame() {
    var frame =
        kit.system()
            .settings()
            .config()
            .getBytes("pekko.remote.artery.advanced.maximum-frame-size");
    var record = record(ClusterRecord.HISTORY_MAX);
    var promise =
        new ElectionMessage.Promise(
            A,
            STORE,
            BALLOT,
            new Incarnation(A, Long.MIN_VALUE),
            Optional.of(new VersionedRecord(VERSION, record)),
            Optional.of(POSITION),
            true,
            true);
    assertThat(bytes(new Election.Deliver(promise)).length).isLessThan((int) (frame / 2));
  }

  /** A cluster that keeps failing over fills its history with error messages. */
  @Test
  void aHistoryWithLongReasonsAndNamesFitsIntoHalfAFrameAndKeepsItsNewestEntries() {
    var leader = new NodeId("n".repeat(63));
    var entries = new ArrayList<HistoryEntry>();
    for (var it : record(ClusterRecord.HISTORY_MAX).history()) {
      entries.add(
          new HistoryEntry(
              it.term(),
              it.timeline(),
              it.fork(),
              leader,
              it.at(),
              "the leader is lost: " + "ü".repeat(200),
              it.parent(),
              it.parentEnd(),
              it.course()));
    }
    var record =
        new RecordChange.Replace(Long.MAX_VALUE, "8002", 17, 1, List.of(A, B))
            .apply(record(1).withHistory(entries))
            .withHistory(entries);
    var frame =
        kit.system()
            .settings()
            .config()
            .getBytes("pekko.remote.artery.advanced.maximum-frame-size");
    var accept = new ElectionMessage.Accept(new VersionedRecord(VERSION, record));
    assertThat(bytes(new Election.Deliver(accept)).length).isLessThan((int) (frame / 2));
    assertThat(record.history()).hasSizeGreaterThan(100).endsWith(entries.getLast());
  }

  @Test
  void anOrdinaryHistoryKeepsAllItsEntries() {
    var entries = record(ClusterRecord.HISTORY_MAX).history();
    assertThat(record(1).withHistory(entries).history()).isEqualTo(entries);
  }

  /** A fraction takes nine bytes on the wire, and four as JSON. */
  @Test
  void theLargestDynamicConfigurationFitsIntoTheOtherHalfOfAFrame() {
    var fractions = Collections.nCopies(Limits.VALUES - 3, 0.1);
    var rest = Limits.SETTINGS_BYTES - JsonSize.of(Map.of("a", fractions, "b", "")).bytes();
    var config = Map.<String, Object>of("a", fractions, "b", "x".repeat(rest));
    assertThat(JsonSize.of(config)).isEqualTo(JsonSize.SETTINGS);
    var record = new VersionedRecord(VERSION, emptyRecord().withConfig(config, 5_000));
    var frame =
        kit.system()
            .settings()
            .config()
            .getBytes("pekko.remote.artery.advanced.maximum-frame-size");
    assertThat(bytes(new Election.Deliver(new ElectionMessage.Accept(record))).length)
        .isLessThan((int) (frame / 2));
  }

  @Test
  void aHeartbeatIsSmall() {
    var beat =
        new ElectionMessage.Beat(
            A, VERSION, Long.MAX_VALUE, 30_000, Optional.of(POSITION), true, CONFIRMED);
    assertThat(bytes(new Election.Deliver(beat)).length).isLessThan(512);
  }

  private static List<ElectionMessage> electionMessages() {
    var candidacy =
        new Candidacy(A, true, Optional.of(true), false, Optional.of(POSITION), -1, true);
    var incarnation = new Incarnation(A, Long.MIN_VALUE);
    return List.of(
        new ElectionMessage.Beat(A, VERSION, 1, 5_000, Optional.of(POSITION), true),
        new ElectionMessage.Beat(A, VERSION, 1, 5_000, Optional.of(POSITION), true, CONFIRMED),
        new ElectionMessage.Promise(
            B,
            STORE,
            BALLOT,
            incarnation,
            Optional.empty(),
            Optional.empty(),
            true,
            true,
            false,
            false,
            false,
            CONFIRMED),
        new ElectionMessage.Beat(A, Version.NONE, 1, 5_000, Optional.empty(), true),
        new ElectionMessage.Granted(B, STORE, BALLOT, 1, VERSION, true),
        new ElectionMessage.PreVote(B, 2, 9),
        new ElectionMessage.PreVote(B, 0, 9, true),
        new ElectionMessage.Opinion(B, 2, true, 9, candidacy),
        new ElectionMessage.Prepare(BALLOT, Optional.empty(), false),
        new ElectionMessage.Promise(
            B, STORE, BALLOT, incarnation, Optional.empty(), Optional.empty(), true, true),
        new ElectionMessage.Promise(
            B,
            STORE,
            BALLOT,
            incarnation,
            Optional.of(new VersionedRecord(VERSION, record(2))),
            Optional.of(POSITION),
            true,
            true),
        new ElectionMessage.Refused(B, BALLOT, 9, 1_500),
        new ElectionMessage.Accept(new VersionedRecord(VERSION, record(2))),
        new ElectionMessage.Accept(new VersionedRecord(VERSION, emptyRecord())),
        new ElectionMessage.Inherit(new VersionedRecord(VERSION, record(2))),
        new ElectionMessage.Accepted(B, STORE, VERSION),
        new ElectionMessage.Release(
            BALLOT,
            Optional.of(B),
            Optional.of(new Position(3, new Lsn(7))),
            Optional.of("no commit"),
            Optional.of("an operator asked for it"),
            Optional.of(140L),
            Optional.of(VERSION)),
        new ElectionMessage.Release(
            BALLOT, Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty()),
        new ElectionMessage.Yield(BALLOT));
  }

  private static ClusterRecord record(int leaderships) {
    var history = new ArrayList<HistoryEntry>();
    for (var timeline = 1; timeline <= leaderships; timeline++) {
      history.add(
          new HistoryEntry(
              timeline + 1_000_000L,
              timeline,
              Lsn.parse("FFFF/FFFFFFFF"),
              A,
              Optional.of("2026-01-02T03:04:05.678901234+01:00"),
              "the leader is lost, better candidates did not win",
              Optional.of(timeline - 1),
              Optional.of(Lsn.parse("FFFF/FFFFFFFF")),
              course(leaderships - timeline)));
    }
    var voters = new TreeMap<>(Map.of(A, STORE, B, StoreId.UNKNOWN));
    return new ClusterRecord(
        7,
        Optional.of(A),
        Optional.of(B),
        4,
        new VoterSet(voters),
        Optional.of(new VoterSet(voters)),
        Optional.of(new SyncSet(Set.of(new Incarnation(A, 1), new Incarnation(B, 2)), 2)),
        history,
        5_000,
        Optional.of("7123456789012345678"),
        Map.of(
            "ttl",
            5,
            "loop_wait",
            0.5,
            "pause",
            false,
            "postgresql",
            Map.of(
                "parameters",
                Map.of("max_connections", 50, "jit", false),
                "pg_hba",
                List.of("local all all peer"))));
  }

  /** Only the newest history entries have a summary. */
  private static Optional<FailoverSummary> course(int later) {
    var phasesMs = new TreeMap<String, Long>();
    for (var phase : FailoverPhase.values()) {
      phasesMs.put(phase.text(), 123_456L);
    }
    return Optional.of(new FailoverSummary(true, 12, Failover.State.LOST.text(), phasesMs))
        .filter(_ -> later < RecordChange.Measured.SUMMARIES_MAX);
  }

  private static ClusterRecord emptyRecord() {
    return new ClusterRecord(
        0,
        Optional.empty(),
        Optional.empty(),
        0,
        new VoterSet(Collections.emptySortedMap()),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        5_000,
        Optional.empty(),
        Map.of());
  }

  private static MemberStatus fullStatus() {
    return new MemberStatus(
        A,
        "0.1.0",
        "http://10.0.0.1:8008/patroni",
        Optional.of(new Endpoint("fe80::1", 5432)),
        PgState.RUNNING,
        PgRole.REPLICA,
        Optional.of(new Rebuilding(true, B, "diverged", new Rebuilding.Amount(1, 2))),
        Optional.of(4),
        Optional.of(Lsn.parse("0/1")),
        Optional.of(Lsn.parse("0/2")),
        Optional.of(Lsn.parse("FFFFFFFF/FFFFFFFF")),
        Optional.of("streaming"),
        Optional.of("7123456789012345678"),
        Optional.of("7123456789012345678"),
        Optional.of(150_020),
        new Tags(Map.of("nofailover", true, "failover_priority", 2, "zone", "a")),
        true,
        true,
        true,
        "pekko://matriarch@10.0.0.1:7400#123",
        Set.of("pekko://matriarch@10.0.0.1:7400#123", "pekko://matriarch@10.0.0.2:7400#456"),
        Optional.of(Long.MIN_VALUE),
        Optional.of(
            new Ability(
                Set.of(Hindrance.REBUILDING, Hindrance.MUTE),
                Optional.of("7/node-b"),
                true,
                Optional.of("the watchdog is required, and it is not there"),
                Optional.of(
                    new PrimaryDuties(
                        true,
                        Optional.of("no keeper"),
                        Optional.of("no stanza"),
                        Optional.of("0123456789abcdef"),
                        Optional.of("2.54.2"),
                        Optional.empty(),
                        Optional.empty())),
                Optional.of(STORE),
                Optional.of(1),
                Optional.of(
                    new Access(
                        Set.of(new NodeId("node-b")), Set.of(new NodeId("node-c")), true, true)),
                Optional.of("new connections fail: could not access file"),
                Optional.empty())),
        Optional.of("no commit has succeeded for 10 s: a commit does not return"),
        Optional.of(B),
        Optional.of(new EarlyFollowers(B, Set.of(A))),
        Optional.of(Lsn.parse("FFFFFFFF/FFFFFFFF")),
        Optional.of(List.of(new PendingParameter("max_connections", "100", "200"))),
        Optional.of(Map.of("schedule", "2027-03-14T02:00:00+01:00", "timeout", 30)),
        Optional.of(
            new Rehearsal(
                true,
                Optional.of("no login"),
                Optional.of("no privilege"),
                Optional.of("refused"))),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.of(
            new BackupReport(
                Optional.of(
                    new BackupReport.Repository(
                        Optional.of(new BackupReport.Backup("20270314-010000F", "full", 1, 2)),
                        Optional.of("00000002.history"),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of(
                            List.of(new BackupReport.Backup("20270314-010000F", "full", 1, 2))))),
                Optional.of(new BackupReport.ArchiverFailure("00000003.history", 3)),
                Optional.of(
                    new BackupReport.Job(
                        4, 50, Optional.of(new BackupReport.Result(false, "canceled")))),
                Optional.of(
                    RestoreTestReport.NONE
                        .after(
                            new RestoreTestReport.Job(5, RestoreTestReport.State.FAILED, "damaged"),
                            "b",
                            6,
                            "7 0 main /backup")
                        .merged(
                            Optional.empty(),
                            Optional.of(new RestoreTestReport.Canceled(2, "c", 7, "stopped")))
                        .withOutdated(true)),
                Optional.of("Recovered"))),
        Optional.empty(),
        Optional.empty(),
        Optional.of(
            List.of(
                new PoolerReport(PoolerReport.State.OPEN, 1)
                    .withProgram(Optional.of(new PoolerReport.Program("1.24.1", true)))
                    .withClients(Optional.of(3))
                    .withBlockers(Optional.of(List.of(7))))),
        Optional.empty(),
        Optional.of(List.of(ConditionCode.DISK_LOW.of("is low on space").advise("Add some"))),
        Optional.empty(),
        Optional.of(new Warmth(3, 2, 1)),
        Optional.of(
            new ArchiveRepair(
                List.of(SegmentRange.ALL),
                List.of(),
                Optional.empty(),
                Optional.of(SegmentRange.ALL),
                List.of())),
        Optional.of(List.of(new DiskSpace("data", 1, 2))));
  }

  private static MemberStatus emptyStatus() {
    return Statuses.of(A);
  }

  private static Object roundTrip(Object message) {
    var serializer = serialization.findSerializerFor(message);
    assertThat(serializer.getClass().getSimpleName()).isEqualTo("JacksonCborSerializer");
    var manifest = Serializers.manifestFor(serializer, message);
    return serialization.deserialize(bytes(message), serializer.identifier(), manifest).get();
  }

  private static byte[] bytes(Object message) {
    return serialization.serialize(message).get();
  }

  @Test
  void trialsAndProfilesArriveUnchanged() {
    var profile =
        new ServerProfile(
            Map.of("jit", "on"),
            Set.of("port"),
            List.of(new ServerProfile.Rule(1, "", 7)),
            Set.of("192.0.2.1"),
            Map.of("ICU", "1"),
            Optional.of(List.of(new ServerProfile.Rule(2, "", 8))));
    assertThat(
            List.of(
                new SettingsExchange.Trial(1, A, "{}"),
                new SettingsExchange.Inquiry(2, A),
                new SettingsExchange.Reply(3, List.of("no"), Optional.of(profile))))
        .allSatisfy(it -> assertThat(roundTrip(it)).isEqualTo(it));
  }

  @Test
  void aChunkOfWalFitsIntoOneFrame() {
    var read = new WalExchange.Read(1, A, "00000002.history", 0);
    var chunk =
        new WalExchange.Chunk(
            1, Base64.getEncoder().encodeToString(new byte[WalBytes.CHUNK]), Optional.empty());
    assertThat(roundTrip(read)).isEqualTo(read);
    assertThat(roundTrip(chunk)).isEqualTo(chunk);
    assertThat(bytes(chunk).length).isLessThan(250 << 10);
  }

  /** An agent drops a message whose class name it does not know. */
  @Test
  void agentsOfOtherVersionsKnowMessagesByTheNamesOfTheirClasses() {
    assertThat(
            List.of(
                Election.Deliver.class,
                Members.Told.class,
                Operator.Forwarded.class,
                Operator.Answered.class,
                Operator.ForwardedSettings.class,
                Operator.ForwardedSchedule.class,
                Operator.ForwardedUpgrade.class,
                WalExchange.Read.class,
                WalExchange.Chunk.class))
        .extracting(Class::getName)
        .containsExactly(
            "dev.matriarch.actors.Election$Deliver",
            "dev.matriarch.actors.Members$Told",
            "dev.matriarch.actors.Operator$Forwarded",
            "dev.matriarch.actors.Operator$Answered",
            "dev.matriarch.actors.Operator$ForwardedSettings",
            "dev.matriarch.actors.Operator$ForwardedSchedule",
            "dev.matriarch.actors.Operator$ForwardedUpgrade",
            "dev.matriarch.actors.WalExchange$Read",
            "dev.matriarch.actors.WalExchange$Chunk");
  }

  @Test
  void onlyMessagesForOtherAgentsAreWireMessages() {
    var marked =
        Arrays.stream(Election.Command.class.getPermittedSubclasses())
            .filter(WireMessage.class::isAssignableFrom)
            .map(Class::getSimpleName);
    assertThat(marked).containsExactly("Deliver");
  }
}
