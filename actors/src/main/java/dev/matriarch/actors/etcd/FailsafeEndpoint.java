package dev.matriarch.actors.etcd;

import dev.matriarch.protocol.etcd.state.EtcdFacts;
import dev.matriarch.protocol.etcd.state.FailsafeAnswer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Connects the REST API to the actor that uses etcd, for the failsafe requests of other members. It
 * outlives that actor, which is created again with each actor system.
 */
public final class FailsafeEndpoint {
  private volatile Optional<EtcdFacts> facts = Optional.empty();
  private volatile Consumer<CompletableFuture<FailsafeAnswer>> handler =
      it -> it.complete(FailsafeAnswer.OFF);

  /** Replaces the handler of failsafe requests. */
  public void open(Consumer<CompletableFuture<FailsafeAnswer>> next) {
    handler = next;
  }

  public void show(EtcdFacts newest) {
    facts = Optional.of(newest);
  }

  /** Empty just after the agent's start. */
  public Optional<EtcdFacts> facts() {
    return facts;
  }

  /** A leader asks this node to wait for another lease. */
  public CompletionStage<FailsafeAnswer> request() {
    var answer = new CompletableFuture<FailsafeAnswer>();
    handler.accept(answer);
    return answer;
  }
}
