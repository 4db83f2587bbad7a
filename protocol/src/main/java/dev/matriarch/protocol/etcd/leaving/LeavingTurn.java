package dev.matriarch.protocol.etcd.leaving;

import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import dev.matriarch.protocol.etcd.state.EtcdMemory;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.record.BootstrapConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The mutable copy of a {@link LeavingState} during one step, and the effects collected so far. */
final class LeavingTurn {
  private static final Duration RETRY_DELAY = Duration.ofMillis(500);

  final Duration now;
  final Duration since;
  final List<LeavingEffect> effects = new ArrayList<>();
  Optional<LeavingNote> note;
  boolean restarting;
  Optional<EtcdMachineState> store;
  Optional<ElectionView> etcdView;
  Optional<ElectionView> electionView;
  Optional<ElectionView> shown;
  LocalPostgres local;
  Optional<LocalPostgres> reportedLocal;
  Duration guardianDeadline;
  Duration electionLeaseEnd;
  Optional<Long> shortening;
  boolean markerSent;
  Optional<BootstrapConfig> bootstrap;
  Duration triedAt;
  String because;

  LeavingTurn(LeavingState before, Duration now) {
    this.now = now;
    since = before.since();
    note = before.note();
    restarting = before.restarting();
    store = before.store();
    etcdView = before.etcdView();
    electionView = before.electionView();
    shown = before.shown();
    local = before.local();
    reportedLocal = before.reportedLocal();
    guardianDeadline = before.guardianDeadline();
    electionLeaseEnd = before.electionLeaseEnd();
    shortening = before.shortening();
    markerSent = before.markerSent();
    bootstrap = before.bootstrap();
    triedAt = before.triedAt();
    because = before.because();
  }

  boolean hasLeft() {
    return note.filter(LeavingNote::left).isPresent();
  }

  Optional<EtcdKeys> keys() {
    return store.flatMap(EtcdMachineState::memory).map(EtcdMemory::keys);
  }

  /** This member's role, if it holds the etcd lease and is not rewriting the leader key. */
  Optional<EtcdRole.Leading> leading() {
    return store
        .map(EtcdMachineState::role)
        .flatMap(it -> it instanceof EtcdRole.Leading led ? Optional.of(led) : Optional.empty())
        .filter(it -> it.isLive(now) && it.retake().isEmpty());
  }

  /** This member's lease and record, if it is the leader according to etcd. */
  Optional<LeaseView.Mine> mine() {
    return etcdView
        .map(ElectionView::lease)
        .flatMap(it -> it instanceof LeaseView.Mine own ? Optional.of(own) : Optional.empty());
  }

  /** False shortly after a write, which may still be in flight or missing from the last read. */
  boolean mayWrite() {
    return now.compareTo(triedAt.plus(RETRY_DELAY)) >= 0;
  }

  void write(EtcdWrite write) {
    triedAt = now;
    effects.add(new LeavingEffect.Write(write));
  }

  void log(String text) {
    if (!because.equals(text)) {
      because = text;
      effects.add(new LeavingEffect.Log(text));
    }
  }

  void restart(Optional<LeavingNote> next, String why) {
    restarting = true;
    triedAt = now;
    effects.add(new LeavingEffect.Restart(next, why));
  }

  LeavingStep end() {
    return new LeavingStep(
        new LeavingState(
            note,
            since,
            restarting,
            store,
            etcdView,
            electionView,
            shown,
            local,
            reportedLocal,
            guardianDeadline,
            electionLeaseEnd,
            shortening,
            markerSent,
            bootstrap,
            triedAt,
            because),
        effects);
  }
}
