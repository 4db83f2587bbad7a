package dev.matriarch.persistence.etcd.json;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.HistoryRow;
import dev.matriarch.protocol.etcd.key.LeavingKey;
import dev.matriarch.protocol.etcd.key.MemberKey;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.etcd.key.SyncKey;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.PendingParameter;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.Hindrance;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.failover.EarlyFollowers;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.status.server.Rebuilding;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Keys as Patroni, people and agents of ours write them. */
class KeyFormsTest {
  private static final NodeId N1 = new NodeId("n1");
  private static final NodeId N2 = new NodeId("n2");
  private static final long LEASE = 77;

  private static EtcdKeys read(String key, String text) {
    return KeyReader.read(9, 2, List.of(new StoredText(key, text, 3, 4, LEASE)));
  }

  private static MemberStatus member(String text) {
    return memberKey(text).status();
  }

  private static MemberKey memberKey(String text) {
    return Optional.ofNullable(read("members/n2", text).members().get(N2)).orElseThrow();
  }

  private static EtcdKeys readBack(EtcdChange change) {
    var written = KeyWriter.write(change);
    return read(written.key(), written.text().orElseThrow());
  }

  private static String text(EtcdChange change) {
    return KeyWriter.write(change).text().orElseThrow();
  }

  // --- members
  // --------------------------------------------------------------------------------------

  @Test
  void aStandbyOfPatroniIsSeenAsOneOfOurs() {
    var status =
        member(
            """
            {"conn_url":"postgres://10.0.0.2:5432/postgres","api_url":"http://10.0.0.2:8008/patroni",
             "state":"running","role":"replica","version":"4.1.4","tags":{"zone":"a","nosync":true},
             "xlog_location":83886528,"receive_lsn":83886528,"replay_lsn":83886000,
             "replication_state":"streaming","timeline":3,"pause":true,"pending_restart":true,
             "pending_restart_reason":{"max_connections":{"old_value":"100","new_value":"200"}},
             "scheduled_restart":{"schedule":"2027-01-01T02:00:00+00:00",
               "postmaster_start_time":"2026-12-01 00:00:00+00:00"}}
            """);
    assertThat(status.postgres()).contains(new Endpoint("10.0.0.2", 5432));
    assertThat(status.apiUrl()).isEqualTo("http://10.0.0.2:8008/patroni");
    assertThat(status.state()).isEqualTo(PgState.RUNNING);
    assertThat(status.role()).isEqualTo(PgRole.REPLICA);
    assertThat(status.version()).isEqualTo("4.1.4");
    assertThat(status.tags().syncPriority()).isZero();
    assertThat(status.tags().values()).containsEntry("zone", "a");
    assertThat(status.location()).isEmpty();
    assertThat(status.received()).contains(new Lsn(83_886_528));
    assertThat(status.replayed()).contains(new Lsn(83_886_000));
    assertThat(status.streams()).isTrue();
    assertThat(status.timeline()).contains(3);
    assertThat(status.paused()).isTrue();
    assertThat(status.pendingParameters())
        .contains(List.of(new PendingParameter("max_connections", "100", "200")));
    assertThat(status.scheduledRestart()).contains(Map.of("schedule", "2027-01-01T02:00:00+00:00"));
  }

  @Test
  void aMemberThatIsBeingPromotedIsNotThePrimaryOfTheFirstTimeline() {
    assertThat(member("{\"role\":\"promoted\",\"timeline\":1}").timeline()).isEmpty();
    assertThat(member("{\"role\":\"promoted\",\"timeline\":2}").timeline()).contains(2);
  }

  @ParameterizedTest
  @CsvSource({"master,true", "primary,true", "promoted,false"})
  void aPrimaryOfAnyVersionIsOne(String role, boolean ready) {
    var status =
        member(
            "{'role':'%s','state':'running','xlog_location':'16'}"
                .formatted(role)
                .replace('\'', '"'));
    assertThat(status.role()).isEqualTo(PgRole.PRIMARY);
    assertThat(status.location()).contains(new Lsn(16));
    assertThat(status.ready()).isEqualTo(ready);
  }

  @Test
  void othersDoNotRewindFromAPrimaryBeforeItsCheckpoint() {
    assertThat(
            member("{\"role\":\"master\",\"state\":\"running\",\"checkpoint_after_promote\":false}")
                .ready())
        .isFalse();
  }

  @Test
  void theFirstVersionsWroteAnUrlOnly() {
    var status =
        member(
            "postgres://user:secret@[fe80::1]:5433/postgres"
                + "?application_name=http://10.0.0.2:8008/patroni");
    assertThat(status.postgres()).contains(new Endpoint("fe80::1", 5433));
    assertThat(status.apiUrl()).isEqualTo("http://10.0.0.2:8008/patroni");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "{",
        "null",
        "[1]",
        "7",
        "{\"state\":{},\"role\":[],\"tags\":7,\"timeline\":-1,\"xlog_location\":\"x\",\"conn_url\":1}",
        "{\"conn_url\":\"postgres://:99999/\",\"pending_restart_reason\":[],\"matriarch\":[]}"
      })
  void aMemberThatCannotBeReadIsOneOfWhichNothingIsKnown(String text) {
    var key = memberKey(text);
    assertThat(key.runsMatriarch()).isFalse();
    assertThat(key.lease()).isEqualTo(LEASE);
    assertThat(key.status().newest()).isEmpty();
    assertThat(key.status().postgres()).isEmpty();
    assertThat(key.status().role()).isEqualTo(PgRole.UNINITIALIZED);
  }

  @Test
  void aMatriarchMemberKeyIsReadBackUnchanged() {
    var status = full(PgRole.REPLICA, true);
    assertThat(readBack(new EtcdChange.Announce(status, LEASE)).members())
        .containsExactly(Map.entry(N2, new MemberKey(status, true, LEASE)));
  }

  @Test
  void patroniFindsItsOwnFieldsInOurs() {
    var fields =
        LenientJson.object(text(new EtcdChange.Announce(full(PgRole.PRIMARY, false), LEASE)))
            .orElseThrow();
    assertThat(fields.path("conn_url").asText()).isEqualTo("postgres://10.0.0.2:5432/postgres");
    assertThat(fields.path("version").asText()).isEqualTo("4.1.4");
    assertThat(fields.path("role").asText()).isEqualTo("primary");
    assertThat(fields.path("xlog_location").isIntegralNumber()).isTrue();
    assertThat(fields.path("checkpoint_after_promote").isBoolean()).isTrue();
    assertThat(fields.path("pause").booleanValue()).isTrue();
    assertThat(fields.path("tags").path("zone").asText()).isEqualTo("a");
    assertThat(
            fields
                .path("pending_restart_reason")
                .path("max_connections")
                .path("new_value")
                .asText())
        .isEqualTo("200");
  }

  @Test
  void anAgentOfAnotherVersionMayLeaveFieldsOutAndAddOthers() {
    var text =
        text(new EtcdChange.Announce(full(PgRole.REPLICA, true), LEASE))
            .replace("\"leaderEnd\":512,", "")
            .replace("\"transport\":", "\"later\":{\"a\":1},\"transport\":");
    var read = memberKey(text);
    assertThat(read.status().leaderEnd()).isEmpty();
    assertThat(read.status().transport()).isEqualTo("pekko://matriarch@10.0.0.2:7400#123");
  }

  /** A word that this version does not know makes the rest of it useless. */
  @Test
  void aMemberKeyWithAnUnknownValueIsReadFromPatronisFields() {
    var text =
        text(new EtcdChange.Announce(full(PgRole.REPLICA, true), LEASE))
            .replace("\"MUTE\"", "\"DEAF\"");
    var read = memberKey(text);
    assertThat(read.runsMatriarch()).isTrue();
    assertThat(read.status().transport()).isEmpty();
    assertThat(read.status().received()).contains(new Lsn(256));
  }

  private static MemberStatus full(PgRole role, boolean ready) {
    return MemberStatus.builder(N2)
        .version("0.1.0")
        .apiUrl("http://10.0.0.2:8008/patroni")
        .postgres(Optional.of(new Endpoint("10.0.0.2", 5432)))
        .state(PgState.RUNNING)
        .role(role)
        .rebuilding(Optional.of(new Rebuilding(true, N1, "diverged", new Rebuilding.Amount(1, 2))))
        .timeline(Optional.of(4))
        .location(Optional.of(new Lsn(300)).filter(_ -> role == PgRole.PRIMARY))
        .received(Optional.of(new Lsn(256)))
        .replayed(Optional.of(new Lsn(128)))
        .replicationState(Optional.of("streaming"))
        .systemIdentifier(Optional.of("7123456789012345678"))
        .cluster(Optional.of("7123456789012345678"))
        .serverVersion(Optional.of(150_020))
        .tags(new Tags(Map.of("zone", "a")))
        .pendingRestart(true)
        .paused(true)
        .ready(ready)
        .transport("pekko://matriarch@10.0.0.2:7400#123")
        .transportPeers(Set.of("pekko://matriarch@10.0.0.2:7400#123"))
        .incarnation(Optional.of(5L))
        .ability(
            Optional.of(
                new Ability(
                    Set.of(Hindrance.MUTE), Optional.of("7/n1"), true, Optional.of("tired"))))
        .trouble(Optional.of("no commit has succeeded for 10 s"))
        .upstream(Optional.of(N1))
        .earlyFollowers(Optional.of(new EarlyFollowers(N1, Set.of(N2))))
        .leaderEnd(Optional.of(new Lsn(512)))
        .pendingParameters(
            Optional.of(List.of(new PendingParameter("max_connections", "100", "200"))))
        .scheduledRestart(
            Optional.of(Map.of("schedule", "2027-03-14T02:00:00+01:00", "timeout", 30)))
        .rehearsal(Optional.of(new Rehearsal(true, Optional.of("no login"), Optional.empty())))
        .conditions(
            Optional.of(List.of(ConditionCode.DISK_LOW.of("is low on space").advise("Add some"))))
        .build();
  }

  // --- the cluster's keys
  // ---------------------------------------------------------------------------

  @Test
  void theReasonForSteppingDownIsReadBack() {
    var status =
        new StatusKey(
            new Lsn(67),
            Map.of(),
            Set.of(),
            Optional.of(Duration.ZERO),
            Optional.of(2),
            Optional.empty(),
            Optional.of("the agent is stopping"),
            Optional.of("dc1"));
    assertThat(text(new EtcdChange.PutStatus(status))).endsWith(",\"current_site\":\"dc1\"}");
    assertThat(readBack(new EtcdChange.PutStatus(status)).status().value()).contains(status);
  }

  @Test
  void eachKeyIsWrittenAsPatroniWritesItAndReadBack() {
    var status = new StatusKey(new Lsn(67), Map.of("n1", new Lsn(66)), Set.of("n1"));
    assertThat(text(new EtcdChange.PutStatus(status)))
        .isEqualTo("{\"optime\":67,\"slots\":{\"n1\":66},\"retain_slots\":[\"n1\"]}");
    assertThat(readBack(new EtcdChange.PutStatus(status)).status().value()).contains(status);

    var sync = new SyncKey(Optional.of(N2), Set.of(new NodeId("n3"), N1), 1);
    assertThat(text(new EtcdChange.PutSync(sync)))
        .isEqualTo("{\"leader\":\"n2\",\"sync_standby\":\"n1,n3\",\"quorum\":1}");
    assertThat(readBack(new EtcdChange.PutSync(sync)).sync().value()).contains(sync);

    var row =
        new HistoryRow(
            1,
            new Lsn(67),
            "no recovery target specified",
            Optional.of("2026-12-21T22:50:48+00:00"),
            Optional.of(N2));
    assertThat(text(new EtcdChange.PutHistory(List.of(row))))
        .isEqualTo(
            "[[1,67,\"no recovery target specified\",\"2026-12-21T22:50:48+00:00\",\"n2\"]]");
    assertThat(readBack(new EtcdChange.PutHistory(List.of(row))).history().value())
        .contains(List.of(row));

    var order = new FailoverKey(Optional.of(N1), Optional.of(N2), Optional.empty());
    assertThat(text(new EtcdChange.PutFailover(order)))
        .isEqualTo("{\"leader\":\"n1\",\"member\":\"n2\"}");
    assertThat(readBack(new EtcdChange.PutFailover(order)).failover().value()).contains(order);
    assertThat(text(new EtcdChange.PutFailover(FailoverKey.NONE))).isEqualTo("{}");

    var leaving = new LeavingKey(Map.of(N1, new Endpoint("10.0.0.1", 7400)));
    assertThat(text(new EtcdChange.Leave(leaving)))
        .isEqualTo("{\"leaving\":{\"n1\":\"10.0.0.1:7400\"}}");
    assertThat(readBack(new EtcdChange.Leave(leaving)).leaving().value()).contains(leaving);

    var urls = Map.of(N1, "http://10.0.0.1:8008/patroni");
    assertThat(text(new EtcdChange.PutFailsafe(urls)))
        .isEqualTo("{\"n1\":\"http://10.0.0.1:8008/patroni\"}");
    assertThat(readBack(new EtcdChange.PutFailsafe(urls)).failsafe().value()).contains(urls);
  }

  @Test
  void aSlotWithoutAValueIsPhysical() {
    assertThat(read("config", "{\"slots\":{\"barman\":null}}").config().value().orElseThrow())
        .containsEntry("slots", Map.of("barman", Map.of("type", "physical")));
  }

  @Test
  void aConfigurationKeepsItsTypesAndHasPatronisDefaults() {
    var config =
        read(
                "config",
                "{\"ttl\":30,\"pause\":null,\"postgresql\":{\"parameters\":{\"a\":null,\"b\":1.5},\"pg_hba\":[\"x\",null]}}")
            .config()
            .value();
    assertThat(config)
        .contains(
            Map.of(
                "ttl",
                30,
                "loop_wait",
                10,
                "retry_timeout",
                10,
                "postgresql",
                Map.of("parameters", Map.of("b", 1.5), "pg_hba", List.of("x"))));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{}", "null", "{\"leader\":null}", ":"})
  void anEmptyFailoverKeyNamesNoMember(String text) {
    assertThat(read("failover", text).failover().value()).contains(FailoverKey.NONE);
  }

  @Test
  void oddFormsMeanTheSame() {
    assertThat(read("failover", " n1 : n2 ").failover().value())
        .contains(new FailoverKey(Optional.of(N1), Optional.of(N2), Optional.empty()));
    assertThat(read("sync", "{\"leader\":\"n1\",\"sync_standby\":\" n2 ,,\"}").sync().value())
        .contains(new SyncKey(Optional.of(N1), Set.of(N2), 0));
    assertThat(read("sync", "{\"leader\":null,\"sync_standby\":null}").sync().value())
        .contains(new SyncKey(Optional.empty(), Set.of(), 0));
    assertThat(read("status", "67").status().value())
        .contains(new StatusKey(new Lsn(67), Map.of(), Set.of()));
    assertThat(read("history", "[[1,\"0/43\",\"x\"]]").history().value())
        .contains(List.of(new HistoryRow(1, new Lsn(67), "x", Optional.empty(), Optional.empty())));
  }

  @Test
  void anUnreadableKeyExistsButHasNoValue() {
    for (var text :
        List.of("{", "7", "[[1]]", "[[\"a\",1,\"\"]]", "\"x\"", "{\"leaving\":{\"n1\":\"?\"}}")) {
      var keys =
          KeyReader.read(
              9,
              2,
              Stream.of("config", "sync", "history", "matriarch")
                  .map(it -> new StoredText(it, text, 3, 4, 0))
                  .toList());
      assertThat(keys.history().isUnreadable()).as(text).isTrue();
      assertThat(keys.leaving().isUnreadable()).as(text).isTrue();
      assertThat(keys.config().modified()).isEqualTo(4);
    }
    assertThat(read("failover", "{").failover().isUnreadable()).isTrue();
    assertThat(read("status", "[]").status().isUnreadable()).isTrue();
    assertThat(read("failsafe", "[]").failsafe().isUnreadable()).isTrue();
  }

  @Test
  void keysOfOthersAreSkipped() {
    assertThat(read("0/leader", "n1").leader()).isEmpty();
    assertThat(read("members/", "{}").members()).isEmpty();
    assertThat(read("members/a/b", "{}").members()).isEmpty();
    assertThat(read("optime/leader", "7").status().modified()).isZero();
  }

  @Test
  void aSwitchoverToASiteKeepsItsSite() {
    var order =
        new FailoverKey(Optional.of(N1), Optional.empty(), Optional.empty(), Optional.of("dc2"));
    var change = new EtcdChange.PutFailover(order);
    assertThat(text(change)).isEqualTo("{\"leader\":\"n1\",\"site\":\"dc2\"}");
    assertThat(readBack(change).failover().value().orElseThrow().request().site()).contains("dc2");
  }
}
