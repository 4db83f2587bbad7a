package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.store.key.FailoverKey;
import dev.matriarch.protocol.store.key.LeaderKey;
import dev.matriarch.protocol.store.state.StoreInput;
import dev.matriarch.protocol.store.state.StoreRole;
import dev.matriarch.protocol.store.state.StoreState;
import dev.matriarch.simulator.mark.StoreMark;
import java.util.Optional;

/** Recognizes marks in the steps of the store machine. */
record StoreMarkReader(StoreWorld world) {
  void read(StoreHost host, StoreState before, StoreInput input, StoreState after) {
    world.trace.step(host.id, () -> input + " => " + after.role() + " " + after.because());
    switch (before.role()) {
      case StoreRole.Acquiring(var tenure) when after.role() instanceof StoreRole.Leading ->
          elected(host, before, tenure);
      case StoreRole.Leading was when after.role() instanceof StoreRole.Leading now -> {
        if (was.tenure().created() != now.tenure().created()) {
          world.marks.reached(StoreMark.KEY_TAKEN_AGAIN);
          host.note(() -> "takes the key again that the store had lost");
        }
        if (input instanceof StoreInput.FailsafeAgreed && now.until().compareTo(was.until()) > 0) {
          world.marks.reached(StoreMark.WENT_ON_WITHOUT_THE_STORE);
          host.note(() -> "goes on without the store: all members agree");
        }
        if (input instanceof StoreInput.Confirmed && now.until().compareTo(was.until()) > 0) {
          world.marks.reached(StoreMark.RENEWED_WHILE_FULL);
        }
        if (was.renewal().isPresent()
            && now.renewal().isEmpty()
            && was.until().equals(now.until())) {
          world.marks.reached(StoreMark.RENEWAL_NOT_CONFIRMED);
        }
      }
      case StoreRole.Leading _ -> ended(input);
      default -> {}
    }
  }

  private void elected(StoreHost host, StoreState before, StoreRole.Tenure tenure) {
    if (tenure.begun().isEmpty() && before.local().primaryOn().isPresent()) {
      world.marks.reached(StoreMark.GOES_ON_AFTER_AGENT_RESTART);
      return;
    }
    world.marks.reached(StoreMark.ELECTED);
    if (world.referee.commits.any()) {
      world.marks.reached(StoreMark.SYNCHRONOUS_HEIR);
    }
    var because = tenure.begun().map(it -> it.reason()).orElse("a new cluster");
    world.trace.note(
        host.id, () -> "is elected for timeline %d: %s".formatted(tenure.timeline(), because));
    var memory = before.memory().orElseThrow();
    if (memory
        .keys()
        .failover()
        .value()
        .flatMap(FailoverKey::member)
        .equals(Optional.of(host.id))) {
      world.marks.reached(StoreMark.SUCCESSOR_WON);
    }
    memory
        .lastLeader()
        .map(LeaderKey::name)
        .map(NodeId::new)
        .flatMap(it -> world.hosts().stream().filter(other -> other.id.equals(it)).findFirst())
        .filter(it -> it.agent instanceof PatroniAgent)
        .ifPresent(_ -> world.marks.reached(StoreMark.TAKEN_OVER_FROM_PATRONI));
  }

  private void ended(StoreInput input) {
    world.marks.reached(
        switch (input) {
          case StoreInput.GiveUp _ -> StoreMark.RELEASED;
          case StoreInput.Resign _ -> StoreMark.RESIGNED;
          default -> StoreMark.LEASE_ENDED;
        });
  }
}
