package dev.matriarch.actors.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.protocol.election.state.ElectionEffect.Verdict;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.ScheduledSwitchover;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.operator.request.SwitchoverSchedule;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.Version;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.status.InstanceDetail;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.failover.FailoverLog;
import dev.matriarch.protocol.status.server.WritePathStatus;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Uses a record that accepts a change only if it is based on the current value. */
class SwitchoverClockTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final InstantSource DUE =
      InstantSource.fixed(Instant.parse("2027-03-14T01:00:00Z"));
  private static final ScheduledSwitchover PLANNED =
      new ScheduledSwitchover("2027-03-14T02:00:00+01:00", A, Optional.of(B));

  private final List<SwitchoverRequest> begun = new ArrayList<>();
  private final List<String> answers = new ArrayList<>();
  private final SwitchoverClock clock = new SwitchoverClock(this::propose);
  private ClusterRecord record =
      new ClusterRecord(
          1,
          Optional.of(A),
          Optional.of(A),
          1,
          new VoterSet(new TreeMap<>(Map.of(A, new StoreId("s")))),
          Optional.empty(),
          Optional.empty(),
          List.of(),
          5_000,
          Optional.empty(),
          Map.of("ttl", 5));

  private void propose(RecordChange change, Consumer<Verdict> then) {
    if (change instanceof RecordChange.Configure it && it.isOutdated(record)) {
      then.accept(new Verdict.Refused("the configuration is another one"));
    } else {
      record = change.apply(record);
      then.accept(new Verdict.Chosen(Version.NONE));
    }
  }

  private NodeView seenBy(NodeId node) {
    var status = Statuses.of(node);
    return new NodeView(
        "main",
        status,
        InstanceDetail.NONE,
        true,
        Duration.ofSeconds(5),
        Optional.of(node),
        Optional.empty(),
        new TreeMap<>(Map.of(node, status)),
        new TreeMap<>(),
        List.of(A, B),
        Optional.of(record),
        Optional.empty(),
        DynamicSettingsReader.read(record.config()).settings(),
        Duration.ZERO,
        "stay",
        WritePathStatus.HEALTHY,
        FailoverLog.EMPTY,
        Optional.empty());
  }

  private void change(Optional<ScheduledSwitchover> wanted) {
    Consumer<OperatorAnswer> reply = it -> answers.add(it.text());
    clock.change(new SwitchoverSchedule(wanted), seenBy(A), reply);
  }

  @Test
  void aScheduledSwitchoverBeginsOnceEvenWithAStaleRecord() {
    change(Optional.of(PLANNED));
    var picture = seenBy(A);
    clock.look(picture, InstantSource.fixed(DUE.instant().minusSeconds(1)), begun::add);
    assertThat(begun).isEmpty();
    clock.look(picture, DUE, begun::add);
    clock.look(picture, DUE, begun::add);
    clock.look(seenBy(A), DUE, begun::add);
    assertThat(begun)
        .containsExactly(
            new SwitchoverRequest(
                SwitchoverRequest.Kind.SWITCHOVER, Optional.of(A), Optional.of(B)));
    assertThat(record.config()).isEqualTo(Map.of("ttl", 5));
  }

  @Test
  void anotherLeaderTakesItOutAndDoesNothing() {
    change(Optional.of(PLANNED));
    clock.look(seenBy(B), DUE, begun::add);
    assertThat(begun).isEmpty();
    assertThat(record.config()).isEqualTo(Map.of("ttl", 5));
  }

  @Test
  void onlyWhatCanHappenIsScheduledAndANewOneTakesTheOldOnesPlace() {
    change(Optional.empty());
    change(Optional.of(new ScheduledSwitchover(PLANNED.at(), B, Optional.empty())));
    change(Optional.of(new ScheduledSwitchover(PLANNED.at(), A, Optional.of(new NodeId("c")))));
    assertThat(record.config()).isEqualTo(Map.of("ttl", 5));
    change(Optional.of(PLANNED));
    var other = new ScheduledSwitchover(PLANNED.at(), A, Optional.empty());
    change(Optional.of(other));
    assertThat(ScheduledSwitchover.in(record.config())).contains(other);
    change(Optional.empty());
    assertThat(ScheduledSwitchover.in(record.config())).isEmpty();
    assertThat(answers)
        .containsExactly(
            "no switchover is scheduled",
            "leader name does not match",
            "candidate does not exists",
            "Switchover scheduled",
            "Switchover scheduled",
            "scheduled switchover deleted");
  }
}
