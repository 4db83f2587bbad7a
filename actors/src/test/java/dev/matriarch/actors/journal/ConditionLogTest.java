package dev.matriarch.actors.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionChange;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.explain.Members;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ConditionLogTest {
  private static final Condition OWN = ConditionCode.DISK_LOW.of("is low").about(Members.A);

  private final ConditionLog log = new ConditionLog();
  private final List<ConditionChange> changes = new ArrayList<>();
  private NodeView view = Members.healthy().view();

  @BeforeEach
  void listen() {
    log.onChange(changes::add);
  }

  private Map<Condition.Key, Long> at(int second, Condition... current) {
    return log.look(
        view, List.of(current), Duration.ofSeconds(second), Instant.ofEpochSecond(second));
  }

  @Test
  void aConditionBeginsAndEndsOnceAlthoughItFlickersAndItsTextChanges() {
    at(0);
    at(1, OWN);
    at(6, OWN);
    at(7);
    assertThat(at(9, OWN.withText("is lower"))).containsEntry(OWN.key(), 1L);
    assertThat(changes)
        .containsExactly(new ConditionChange(OWN.withSince(Optional.of(1L)), true, true));
    at(14);
    at(20);
    assertThat(changes).extracting(ConditionChange::began).containsExactly(true, false);
  }

  @Test
  void notesAndBriefConditionsAreNotLogged() {
    var note = ConditionCode.RESTART_PENDING.of("has a pending restart");
    at(0, note);
    at(1, note, OWN);
    at(5, note, OWN);
    at(60, note);
    assertThat(changes).isEmpty();
  }

  @Test
  void aClusterGetsTimeToStart() {
    at(0, OWN);
    at(29, OWN);
    assertThat(changes).isEmpty();
    at(30, OWN);
    assertThat(changes).hasSize(1);
  }

  @Test
  void theConditionOfAMemberDoesNotEndByItsSilence() {
    var other = ConditionCode.DISK_LOW.of("is low").about(Members.B);
    at(0, other);
    at(30, other);
    view = Members.healthy().silent(Members.B).view();
    at(60);
    assertThat(changes).hasSize(1);
    view = Members.healthy().view();
    at(61);
    assertThat(changes).hasSize(2);
  }
}
