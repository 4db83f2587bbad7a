package dev.matriarch.protocol.timeline;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.timeline.RejoinRules.Verdict;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RejoinRulesTest {
  private static final Endpoint SERVER = new Endpoint("a", 5432);

  private static Divergence.LocalWal on(int timeline) {
    return new Divergence.LocalWal(Divergence.Origin.REPLICA, new Position(timeline, new Lsn(200)));
  }

  private static final Divergence.LeaderWal FORKED_EARLIER =
      new Divergence.LeaderWal(2, TimelineHistory.parse("1\t0/64\tno reason\n"));

  @Test
  void divergedDataIsRewoundUnlessAStandbyLeaderMayBeBehindTheFork() {
    assertThat(rejoin(RejoinRules.against(on(1), FORKED_EARLIER, true, true)))
        .isEqualTo(Rejoin.REWIND);
    assertThat(rejoin(RejoinRules.against(on(3), FORKED_EARLIER, true, false)))
        .isEqualTo(Rejoin.REWIND);
    assertThat(rejoin(RejoinRules.against(on(3), FORKED_EARLIER, true, true)))
        .isEqualTo(Rejoin.CLONE);
    assertThat(rejoin(RejoinRules.against(on(1), FORKED_EARLIER, false, false)))
        .isEqualTo(Rejoin.CLONE);
  }

  @Test
  void dataThatDivergedFromAnArchiveIsReplacedOnlyIfThereIsABackup() {
    var newest = Optional.of(FORKED_EARLIER);
    assertThat(rejoin(RejoinRules.againstArchive(Optional.of(on(1)), newest, true)))
        .isEqualTo(Rejoin.CLONE);
    assertThat(RejoinRules.againstArchive(Optional.of(on(1)), newest, false))
        .isInstanceOf(Verdict.Wait.class);
    assertThat(RejoinRules.againstArchive(Optional.of(on(3)), newest, true))
        .isInstanceOf(Verdict.Fit.class);
  }

  @Test
  void aStandbyOfTheSourceIsComparedOnlyIfItIsTheOnlyHostAndNotBehind() {
    assertThat(RejoinRules.beforeSource(source(SERVER), SERVER, false, 2, 2)).isEmpty();
    assertThat(RejoinRules.beforeSource(source(SERVER), SERVER, true, 1, 2)).isEmpty();
    assertThat(RejoinRules.beforeSource(source(SERVER), SERVER, false, 1, 2)).isPresent();
    assertThat(RejoinRules.beforeSource(source(SERVER, new Endpoint("b", 1)), SERVER, false, 2, 2))
        .isPresent();
  }

  @Test
  void dataThatWasReplacedSinceItsObservationIsNotCompared() {
    assertThat(RejoinRules.ifReplaced(Optional.of("7001"), "7001")).isEmpty();
    assertThat(RejoinRules.ifReplaced(Optional.of("7001"), "7002"))
        .containsInstanceOf(Verdict.Unknown.class);
  }

  private static StandbyCluster source(Endpoint... hosts) {
    return new StandbyCluster(
        List.of(hosts), Optional.empty(), new TreeMap<>(), List.of(), Optional.empty());
  }

  private static Rejoin rejoin(Verdict verdict) {
    return ((Verdict.Unfit) verdict).rejoin();
  }
}
