package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.etcd.state.EtcdCall;
import dev.matriarch.protocol.etcd.state.EtcdEffect;
import dev.matriarch.protocol.etcd.state.EtcdInput;
import dev.matriarch.protocol.etcd.state.PeerAnswer;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.simulator.mark.EtcdMark;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/** Performs an agent's calls to etcd and to the other members. */
record EtcdCalls(EtcdWorld world, EtcdHost host, EtcdAgent agent) {
  private static final long ASK_US = 1_000_000;

  void perform(EtcdEffect effect) {
    var service = world.service;
    switch (effect) {
      case EtcdEffect.Read() ->
          service.read(host, agent, answered(EtcdCall.READ, EtcdInput.KeysRead::new));
      case EtcdEffect.Confirm() ->
          service.read(host, agent, answered(EtcdCall.LEASE, EtcdInput.Confirmed::new));
      case EtcdEffect.Grant(var ttl) ->
          service.grant(
              host,
              agent,
              ttl,
              answered(
                  EtcdCall.LEASE,
                  (now, lease) ->
                      lease.isPresent()
                          ? new EtcdInput.Granted(now, ttl, lease.get())
                          : new EtcdInput.Written(now, EtcdCall.LEASE, EtcdService.FULL)));
      case EtcdEffect.Renew(var lease) -> {
        var sentAt = host.now();
        service.keepAlive(
            host,
            agent,
            lease,
            agent.machine().timing().ttl(),
            answered(EtcdCall.LEASE, (now, it) -> new EtcdInput.Renewed(now, sentAt, it)));
      }
      case EtcdEffect.Write(var call, var write) ->
          service.write(
              host,
              agent,
              write,
              outcome -> agent.handle(now -> new EtcdInput.Written(now, call, outcome)));
      case EtcdEffect.QueryMembers(var apis) -> ask(apis.keySet());
      case EtcdEffect.CheckAgent(var member, _) -> checkAgent(member);
      case EtcdEffect.RequestFailsafe(var apis) -> askToGoOn(apis.keySet());
      case EtcdEffect.Decided(var id, var verdict) -> agent.decided(id, verdict);
    }
  }

  private <T> Consumer<Optional<T>> answered(
      EtcdCall call, BiFunction<Duration, T, EtcdInput> input) {
    return answer ->
        agent.handle(now ->
            answer
                .map(it -> input.apply(now, it))
                .orElseGet(() -> new EtcdInput.CallFailed(now, call, "no answer")));
  }

  private void ask(Set<NodeId> nodes) {
    var asked = nodes.stream().map(world::host).toList();
    var needs = world.dice.between(1_000, 20_000);
    var lives = agent.stillLives();
    world.time.after(
        needs,
        () -> {
          var answers = new HashMap<NodeId, PeerAnswer>();
          asked.stream().filter(this::answers).forEach(it -> answers.put(it.id, it.agent.answer()));
          // If only the agent is dead, its host rejects the connection at once.
          var isSilent = asked.stream().anyMatch(it -> !host.reaches(it) || it.agent.paused());
          if (lives.getAsBoolean()) {
            agent.later(
                isSilent ? ASK_US : needs,
                () -> agent.handle(now -> new EtcdInput.Answered(now, answers)));
          }
        });
  }

  /** The check may pass wrongly. Safety must not depend on it, because patronictl skips it. */
  private void checkAgent(NodeId member) {
    var responded = answers(world.host(member)) || world.dice.hits(0.7);
    agent.later(
        responded ? 1_000 : 2 * ASK_US,
        () -> agent.handle(now -> new EtcdInput.AgentChecked(now, member, responded)));
  }

  private boolean answers(EtcdHost other) {
    return host.reaches(other) && other.agent.isUp() && !other.agent.paused();
  }

  /** The request may arrive late, and the answer may be lost. */
  private void askToGoOn(Set<NodeId> nodes) {
    var sentAt = host.now();
    var agreed = new HashSet<NodeId>();
    for (var node : nodes) {
      var other = world.host(node);
      var late = world.injectsFaults && world.dice.hits(0.1);
      world.time.after(
          late ? world.dice.between(100_000, 4_000_000) : world.dice.between(500, 10_000),
          () -> {
            if (!answers(other)) {
              return;
            }
            if (other.agent.agrees()) {
              agreed.add(node);
            } else {
              world.marks.reached(EtcdMark.FAILSAFE_REFUSED);
            }
          });
    }
    agent.later(
        world.dice.between(12_000, 2_000_000),
        () -> agent.handle(now -> new EtcdInput.FailsafeAgreed(now, sentAt, agreed)));
  }
}
