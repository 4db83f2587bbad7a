package dev.matriarch.protocol.status.text;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.record.FailoverSummary;
import dev.matriarch.protocol.status.failover.Failover;
import dev.matriarch.protocol.status.failover.FailoverPhase;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DisplayTextTest {
  @Test
  void aDurationOfASecondOrMoreIsShownInSeconds() {
    assertThat(Stream.of(350, 1000, 2960, 14_662))
        .map(it -> DisplayText.duration(Duration.ofMillis(it)))
        .containsExactly("350 ms", "1 s", "3 s", "14.7 s");
  }

  @Test
  void releasedValuesAreShownInTheWordsOfTheField() {
    assertThat(DisplayText.memberState("not heard")).isEqualTo("unreachable");
    assertThat(Failover.displayedKind(FailoverSummary.kind(false), "the leader is lost"))
        .isEqualTo("failover");
    assertThat(
            Failover.displayedKind(
                FailoverSummary.kind(true), "the leader handed over: an operator asked for it"))
        .isEqualTo("switchover");
    assertThat(
            Failover.displayedKind(
                FailoverSummary.kind(true), "the leader handed over: PostgreSQL has crashed"))
        .isEqualTo("failover");
    assertThat(DisplayText.phase(FailoverPhase.CANVASSED.text())).isEqualTo("pre-vote");
    assertThat(FailoverPhase.values())
        .allSatisfy(it -> assertThat(DisplayText.phase(it.text())).isNotEqualTo(it.text()));
  }

  @Test
  void eachPartOfACauseIsReworded() {
    assertThat(DisplayText.cause("the leader handed over: an operator asked for it"))
        .isEqualTo("the leader stepped down: requested by an operator");
    assertThat(DisplayText.cause("the leader is lost: disk full, better candidates did not win"))
        .isEqualTo("the leader was lost: disk full, and no better candidate was elected");
    assertThat(DisplayText.cause("node1 has given up")).isEqualTo("node1 released the leader key");
  }

  @Test
  void aRewordedReasonIsStoredInItsReleasedWords() {
    var reason = "no connection was accepted for 10 s: it hangs";
    assertThat(DisplayText.stored(reason)).isEqualTo("nobody was let in for 10 s: it hangs");
    assertThat(DisplayText.cause(DisplayText.stored(reason))).isEqualTo(reason);
  }

  @Test
  void unknownValuesAreShownAsTheyAre() {
    assertThat(DisplayText.memberState("streaming")).isEqualTo("streaming");
    assertThat(DisplayText.phase("drained")).isEqualTo("drained");
    assertThat(DisplayText.cause("no recovery target specified: "))
        .isEqualTo("no recovery target specified: ");
  }
}
