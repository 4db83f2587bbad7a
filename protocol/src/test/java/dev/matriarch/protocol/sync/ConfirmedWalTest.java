package dev.matriarch.protocol.sync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.InstanceStatus.WalSender;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The leader a waits for b and c, and has sent them WAL up to 9000. */
class ConfirmedWalTest {
  @Test
  void asManyNamedStandbysMustHaveItAsACommitWaitsFor() {
    var b = sender("b", 500, 100);
    var c = sender("c", 300, 100);
    var unnamed = sender("d", 700, 100);

    assertThat(confirmed(2, b, c, unnamed)).contains(500L);
    assertThat(confirmed(3, b, c, unnamed)).contains(300L);
    assertThat(confirmed(3, b, b, unnamed)).isEmpty();
  }

  @Test
  void atAPageBoundaryOrHeaderOnlyReplayShowsWhereARecordEnds() {
    assertThat(confirmed(2, sender("b", 8192, 100))).contains(100L);
    assertThat(confirmed(2, sender("b", 8192 + 40, 100))).contains(100L);
    assertThat(confirmed(2, sender("b", 8192 + 48, 100))).contains(8240L);
  }

  @Test
  void aPositionThatWasNotSentDoesNotCount() {
    assertThat(confirmed(2, sender("b", 9008, 9008))).isEmpty();
  }

  private static Optional<Long> confirmed(int copies, WalSender... senders) {
    var set = new SyncSet(Set.of(member("a"), member("b"), member("c")), copies);
    return ConfirmedWal.of(set, List.of(senders)).map(Lsn::bytes);
  }

  private static Incarnation member(String name) {
    return new Incarnation(new NodeId(name), 1);
  }

  private static WalSender sender(String name, long flushed, long replayed) {
    var end = Optional.of(new Lsn(flushed));
    return new WalSender(
        "",
        IncarnationName.format(member(name)),
        Optional.empty(),
        "streaming",
        "",
        0,
        Optional.of(new Lsn(9000)),
        end,
        end,
        Optional.of(new Lsn(replayed)));
  }
}
