package dev.matriarch.protocol.timeline;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import org.junit.jupiter.api.Test;

class WalGapTest {
  private static final Lsn OLDEST = new Lsn(150);

  @Test
  void thereIsNoGapIfTheStandbyHasReachedTheLeadersOldestWal() {
    assertThat(WalGap.between(OLDEST, OLDEST)).isEmpty();
    assertThat(WalGap.between(new Lsn(151), OLDEST)).isEmpty();
    assertThat(WalGap.between(new Lsn(149), new Lsn(-1))).as("unsigned").isPresent();
  }

  @Test
  void aStandbyWithAGapIsClonedUnlessItHasJustBeenCloned() {
    var gap = WalGap.between(new Lsn(149), OLDEST).orElseThrow();
    assertThat(gap.rejoin(false)).isEqualTo(Rejoin.CLONE);
    assertThat(gap.rejoin(true)).isEqualTo(Rejoin.FOLLOW);
    assertThat(gap.text(true)).contains("use_slots");
  }
}
