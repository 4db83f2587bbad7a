package dev.matriarch.multijvm.sweep;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.sweep.Outage.Survivor;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The dead host is a. */
class OutageTest {
  private static final Survivor BEHIND = new Survivor("b", true, false, false);
  private static final Survivor IN_REWIND = new Survivor("b", true, true, true);
  private static final Survivor COMPLETE = new Survivor("c", true, false, true);
  private static final Survivor NOFAILOVER = new Survivor("c", false, false, true);

  private static Optional<String> excuse(Mode mode, Set<String> set, Survivor... survivors) {
    return new Outage(List.of(survivors), Set.of(set), mode, Optional.empty()).excuse();
  }

  @Test
  void aSetWithoutSurvivorIsNoExcuseIfAMemberHasEveryCommit() {
    assertThat(excuse(Mode.ON, Set.of("a"), BEHIND, COMPLETE)).isEmpty();
    assertThat(excuse(Mode.QUORUM, Set.of("a", "c"), BEHIND, NOFAILOVER)).isEmpty();
  }

  @Test
  void commitsMayBeOnTheDeadHostAloneOnlyIfItWasEntitledToCommitAlone() {
    assertThat(excuse(Mode.QUORUM, Set.of("a"), BEHIND)).isPresent();
    assertThat(excuse(Mode.STRICT, Set.of("a"), BEHIND)).isEmpty();
    assertThat(excuse(Mode.QUORUM, Set.of("a", "b"), BEHIND)).isEmpty();
  }

  @Test
  void aRepairIsAnExcuseOnlyOnceTheSetNoLongerNamesTheMember() {
    assertThat(excuse(Mode.QUORUM, Set.of("a", "c"), IN_REWIND, NOFAILOVER)).isPresent();
    assertThat(excuse(Mode.QUORUM, Set.of("a", "b", "c"), IN_REWIND, NOFAILOVER)).isEmpty();
    assertThat(excuse(Mode.STRICT, Set.of("a", "b"), IN_REWIND)).isEmpty();
  }

  @Test
  void aCaseCanStateALimitation() {
    var stated = Limitation.REWIND_OF_ONLY_STANDBY;
    var outage =
        new Outage(List.of(IN_REWIND), Set.of(Set.of("a", "b")), Mode.STRICT, Optional.of(stated));
    assertThat(outage.excuse()).contains(stated.text());
  }
}
