package dev.matriarch.multijvm.fault;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Rest;
import dev.matriarch.multijvm.fault.schedule.Fault;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/** Sends operator requests to the REST API during a chaos round. A refusal is a valid outcome. */
final class Requests {
  private static final Duration PATIENCE = Duration.ofSeconds(40);
  private static final Duration RESUMED_WITHIN = Duration.ofMinutes(2);
  private static final Duration ASK_AGAIN = Duration.ofMillis(300);
  private static final int NOT_THERE = 501;

  private Requests() {}

  /**
   * Sends the request and waits for the response.
   *
   * @param leader the last known leader
   */
  static FaultOutcome ask(Fault.Action action, Host host, JvmNode leader, long chance) {
    var node = host.node();
    var answer =
        switch (action) {
          case SWITCHOVER ->
              leader.rest().post("/switchover", "{\"leader\": \"%s\"}".formatted(leader), PATIENCE);
          case FAILOVER ->
              leader.rest().post("/failover", "{\"candidate\": \"%s\"}".formatted(node), PATIENCE);
          case RESTART -> node.rest().post("/restart", "{}", PATIENCE);
          case REINITIALIZE -> node.rest().post("/reinitialize", "{}", PATIENCE);
          case RELOAD -> node.rest().post("/reload", "", PATIENCE);
          case CONFIGURE -> configure(leader, chance);
          case PAUSE -> pause(leader, "true");
        };
    if (answer.status() == NOT_THERE) {
      return new FaultOutcome.NotSupported("this build answers " + text(answer));
    }
    return new FaultOutcome.Done(
        Optional.of(node.name()),
        "%s: %s".formatted(node, text(answer)),
        Duration.ZERO,
        answer.status() / 100 != 2,
        action == Fault.Action.PAUSE ? () -> resumeInTime(node) : () -> {});
  }

  private static Rest.Answer pause(JvmNode node, String value) {
    return node.rest().patch("/config", "{\"pause\": %s}".formatted(value), PATIENCE);
  }

  /**
   * Retries the resume in the background. It needs the last leader, whose fault may be healed
   * later.
   */
  private static void resumeInTime(JvmNode node) {
    var _ =
        Thread.ofVirtual()
            .start(() -> {
              var until = System.nanoTime() + RESUMED_WITHIN.toNanos();
              while (!pause(node, "null").ok() && System.nanoTime() < until) {
                LockSupport.parkNanos(ASK_AGAIN.toNanos());
              }
            });
  }

  /** Changes a parameter that needs a reload but affects no check. */
  private static Rest.Answer configure(JvmNode node, long chance) {
    var megabytes = 4 + Math.floorMod(chance, 8);
    return node.rest()
        .patch(
            "/config",
            "{\"postgresql\": {\"parameters\": {\"work_mem\": \"%dMB\"}}}".formatted(megabytes),
            PATIENCE);
  }

  private static String text(Rest.Answer answer) {
    return answer.status() == 0
        ? "no answer"
        : "%d %s".formatted(answer.status(), answer.body().strip());
  }
}
