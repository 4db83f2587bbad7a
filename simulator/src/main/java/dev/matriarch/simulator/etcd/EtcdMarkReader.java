package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.state.EtcdInput;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.simulator.mark.EtcdMark;
import java.util.Optional;

/** Recognizes marks in the steps of the store machine. */
record EtcdMarkReader(EtcdWorld world) {
  void read(EtcdHost host, EtcdMachineState before, EtcdInput input, EtcdMachineState after) {
    world.trace.step(host.id, () -> input + " => " + after.role() + " " + after.because());
    switch (before.role()) {
      case EtcdRole.Acquiring(var tenure) when after.role() instanceof EtcdRole.Leading ->
          elected(host, before, tenure);
      case EtcdRole.Leading was when after.role() instanceof EtcdRole.Leading now -> {
        if (was.tenure().created() != now.tenure().created()) {
          world.marks.reached(EtcdMark.KEY_TAKEN_AGAIN);
          host.note(() -> "takes the key again that the store had lost");
        }
        if (input instanceof EtcdInput.FailsafeAgreed && now.until().compareTo(was.until()) > 0) {
          world.marks.reached(EtcdMark.WENT_ON_WITHOUT_THE_STORE);
          host.note(() -> "goes on without the store: all members agree");
        }
        if (input instanceof EtcdInput.Confirmed && now.until().compareTo(was.until()) > 0) {
          world.marks.reached(EtcdMark.RENEWED_WHILE_FULL);
        }
        if (was.renewal().isPresent()
            && now.renewal().isEmpty()
            && was.until().equals(now.until())) {
          world.marks.reached(EtcdMark.RENEWAL_NOT_CONFIRMED);
        }
      }
      case EtcdRole.Leading _ -> ended(input);
      default -> {}
    }
  }

  private void elected(EtcdHost host, EtcdMachineState before, EtcdRole.Tenure tenure) {
    if (tenure.begun().isEmpty() && before.local().primaryOn().isPresent()) {
      world.marks.reached(EtcdMark.GOES_ON_AFTER_AGENT_RESTART);
      return;
    }
    world.marks.reached(EtcdMark.ELECTED);
    if (world.referee.commits.any()) {
      world.marks.reached(EtcdMark.SYNCHRONOUS_HEIR);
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
      world.marks.reached(EtcdMark.SUCCESSOR_WON);
    }
    memory
        .lastLeader()
        .map(LeaderKey::name)
        .map(NodeId::new)
        .flatMap(it -> world.hosts().stream().filter(other -> other.id.equals(it)).findFirst())
        .filter(it -> it.agent instanceof PatroniAgent)
        .ifPresent(_ -> world.marks.reached(EtcdMark.TAKEN_OVER_FROM_PATRONI));
  }

  private void ended(EtcdInput input) {
    world.marks.reached(
        switch (input) {
          case EtcdInput.GiveUp _ -> EtcdMark.RELEASED;
          case EtcdInput.Resign _ -> EtcdMark.RESIGNED;
          default -> EtcdMark.LEASE_ENDED;
        });
  }
}
