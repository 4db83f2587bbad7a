package dev.matriarch.protocol.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.backup.BackupReport;
import dev.matriarch.protocol.status.backup.RestoreTestReport;
import dev.matriarch.protocol.status.backup.RestoreTestReport.Job;
import dev.matriarch.protocol.status.backup.RestoreTestReport.State;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TestRepetitionTest {
  private static final RestoreTestReport CANCELED =
      RestoreTestReport.NONE.after(new Job(1, State.CANCELED, "stopped"), "c", 10, "");

  @ParameterizedTest
  @CsvSource({
    "a:leader b c,           true,  c",
    "a b c:leader,           true,  a",
    "a:leader b c:restoring, true,  b",
    "a:earlier b c:leader,   true,  b",
    "a:leader c:restoring,   true,  ''",
    "c:leader,               true,  c",
    "c:leader,               false, ''"
  })
  void oneMemberRepeatsTheTest(String members, boolean areAll, String chosen) {
    var statuses = Stream.of(members.split(" ", -1)).map(TestRepetitionTest::member).toList();

    assertThat(TestRepetition.choose(statuses, areAll).map(NodeId::value).orElse(""))
        .isEqualTo(chosen);
  }

  @Test
  void aCanceledTestIsPassedOnUntilAnyMemberHasAResult() {
    var other = RestoreTestReport.NONE.merged(CANCELED.last(), CANCELED.canceled());
    assertThat(other.canceled()).isPresent();

    var passed = other.after(new Job(2, State.PASSED, ""), "b", 5, "");

    assertThat(CANCELED.merged(passed.last(), passed.canceled()).canceled()).isEmpty();
    assertThat(passed.merged(CANCELED.last(), CANCELED.canceled())).isEqualTo(passed);
  }

  private static MemberStatus member(String word) {
    var tests = word.endsWith("earlier") ? RestoreTestReport.NONE : CANCELED;
    var copy =
        word.endsWith("restoring")
            ? Optional.of(List.of(ConditionCode.RESTORED_COPY.of("")))
            : Optional.<List<Condition>>empty();
    return MemberStatus.builder(new NodeId(word.substring(0, 1)))
        .postgres(Optional.of(new Endpoint("h", 1)))
        .replicationState(word.endsWith("leader") ? Optional.empty() : Optional.of("streaming"))
        .backup(BackupReport.of(Optional.empty(), tests, Optional.empty()))
        .conditions(copy)
        .build();
  }
}
