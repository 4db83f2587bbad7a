package dev.matriarch.actors.event;

import static dev.matriarch.actors.event.EventFileTest.event;
import static dev.matriarch.postgres.PgFixture.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionChange;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.HistoryEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which events reach {@code events.command}, and what its failure does. */
@Tag("postgres")
class EventRecorderTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");

  private final Path folder;
  private final Problems problems = new Problems();

  EventRecorderTest(@TempDir Path folder) throws IOException {
    this.folder = folder;
    Files.createFile(folder.resolve("received"));
  }

  /** The agent's directory does not exist, so the command has to work without the file. */
  private AgentSettings settings(String script, int timeout) {
    var yaml =
        """
        scope: main
        name: a
        cluster: {data_dir: %1$s/absent, members: {a: "127.0.0.1:7400"}}
        restapi: {listen: "127.0.0.1:8008"}
        events:
          command: sh -c 'cd %1$s; %2$s'
          timeout: %3$d
        """
            .formatted(folder, script, timeout);
    return ((SettingsResult.Loaded) SettingsLoader.parse(yaml)).settings();
  }

  private EventRecorder recorder(String script) {
    var settings = settings(script, 600);
    return new EventRecorder(() -> settings);
  }

  private List<Event> received() throws IOException {
    return Files.readAllLines(folder.resolve("received")).stream()
        .flatMap(it -> EventLine.read(it).stream())
        .toList();
  }

  /** The queue keeps its order, so a last event shows that no other is on its way. */
  private List<Event> announcedBy(EventRecorder recorder) throws Exception {
    var last = event(Event.Kind.FAILOVER, 0);
    recorder.log().record(last);
    eventually(() -> received().contains(last.with("cluster", "main")));
    return received().stream().filter(it -> !it.id().equals(last.id())).toList();
  }

  private List<Condition> conditions(EventRecorder recorder) {
    recorder.look(problems);
    return problems.all().stream()
        .filter(it -> it.has(ConditionCode.EVENT_COMMAND_FAILED))
        .toList();
  }

  private static HistoryEntry entry(int timeline, NodeId leader, String at, String reason) {
    return new HistoryEntry(
        0,
        timeline,
        new Lsn(timeline),
        leader,
        Optional.of(at),
        reason,
        Optional.of(timeline - 1).filter(it -> it > 0));
  }

  @Test
  void everyMemberKeepsAPromotionAndOnlyItsWinnerAnnouncesIt() throws Exception {
    var recorder = recorder("cat >>received");
    var soon = Instant.now().plusSeconds(60).toString();
    var history =
        List.of(
            entry(1, A, soon, HistoryEntry.BOOTSTRAP),
            entry(2, B, "", "no recovery target specified"),
            entry(3, A, "2020-01-01T00:00:00.123456+01:00", "the leader is lost"),
            entry(4, B, soon, "the leader handed over: an operator asked for it"),
            entry(5, A, soon, "the leader handed over: PostgreSQL has crashed"));
    recorder.historyIs(history);
    recorder.historyIs(history.stream().map(it -> it.inTerm(9)).toList());
    assertThat(recorder.log().all())
        .extracting(it -> it.get("kind"))
        .containsExactly("failover", "switchover", "failover");
    assertThat(announcedBy(recorder)).extracting(Event::id).containsExactly("timeline-5-5");
  }

  @Test
  void onlyTheResponsibleMemberAnnouncesAConditionOrAStandbyLeader() throws Exception {
    var recorder = recorder("cat >>received");
    var condition = ConditionCode.ARCHIVE_FAILING.of("failed:\npassword=XX").about(B);
    recorder.changed(new ConditionChange(condition, true, false));
    recorder.changed(new ConditionChange(condition, true, true));
    recorder.changed(new ConditionChange(condition, false, true));
    List.of(A, B, A).forEach(it -> recorder.leaderIs(it, false));
    List.of(A, B, A, A).forEach(it -> recorder.leaderIs(it, true));
    assertThat(announcedBy(recorder))
        .extracting(it -> it.get("text"))
        .containsExactly(
            "b failed: password=(hidden)",
            "resolved: b failed: password=(hidden)",
            "a replaced b as the standby leader");
  }

  @Test
  void aFailureIsAConditionThatDoesNotRunTheCommand() throws Exception {
    var recorder =
        recorder("cat >>received; echo https://hooks.example.com/XX refused; test -e fixed");
    var request = event(Event.Kind.REQUEST, 1);
    recorder.log().record(request);
    eventually(() -> !conditions(recorder).isEmpty());
    var condition = conditions(recorder).getFirst();
    assertThat(condition.text())
        .isEqualTo(
            "events.command exited with status 1: https://hooks.example.com/(hidden) refused");
    recorder.changed(new ConditionChange(condition, true, true));
    assertThat(recorder.log().all()).hasSize(2);
    Files.createFile(folder.resolve("fixed"));
    assertThat(announcedBy(recorder)).extracting(Event::id).containsExactly(request.id());
    eventually(() -> conditions(recorder).isEmpty());
  }

  @Test
  void aCommandThatHangsIsKilledAndANewCommandEndsTheCondition() throws Exception {
    var settings = new Latest<>(settings("tail -f /dev/null", 1));
    var recorder = new EventRecorder(settings::get);
    recorder.log().record(event(Event.Kind.REQUEST, 1));
    eventually(() -> conditions(recorder).toString().contains("timed out after 1 s"));
    settings.set(settings("true", 1));
    assertThat(conditions(recorder)).isEmpty();
  }

  @Test
  void aFullQueueSkipsRequestsAndKeepsTheFailover() throws Exception {
    var recorder = recorder("if mkfifo gate; then cat gate; else cat >>received; fi");
    recorder.log().record(event(Event.Kind.REQUEST, 0));
    eventually(() -> Files.exists(folder.resolve("gate")));
    var failover = event(Event.Kind.FAILOVER, 1);
    recorder.log().record(failover);
    for (var second = 0; second < 3 * EventCommand.QUEUE_MAX; second++) {
      recorder.log().record(event(Event.Kind.REQUEST, second));
    }
    var whileFull = conditions(recorder);
    Files.writeString(folder.resolve("gate"), "open");
    assertThat(whileFull.toString()).contains("skips events");
    for (var count = 1; count <= EventCommand.QUEUE_MAX; count++) {
      var wanted = count;
      eventually(() -> Files.readAllLines(folder.resolve("received")).size() >= wanted);
    }
    eventually(() -> conditions(recorder).isEmpty());
    assertThat(received())
        .extracting(Event::id)
        .hasSize(EventCommand.QUEUE_MAX)
        .startsWith(failover.id());
  }
}
