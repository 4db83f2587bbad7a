package dev.matriarch.simulator.world;

import dev.matriarch.protocol.lifecycle.state.HostObservations;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.node.GuardianRules;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.simulator.mark.EtcdMark;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import java.time.Duration;
import java.util.Optional;

/** What a simulated agent has told its guardian, and believes that the guardian will do. */
final class GuardianLink {
  private static final long HANGS_AGAIN_US = 3_000_000;

  private final Host host;
  private final World<?> world;
  private Optional<Duration> deadline;
  private boolean open;

  /** The deadline of a guardian from an earlier agent is unknown, and at most one lease away. */
  GuardianLink(Host host, Duration ttl) {
    this.host = host;
    world = host.world;
    deadline =
        Optional.of(host.now().plus(ttl))
            .filter(_ -> host.postgres.runs() && !host.postgres.isUnadopted());
  }

  /** A new guardian starts a primary unless it is too late; returns whether it does. */
  boolean startsPrimary(Duration until) {
    host.guardian.setDeadline(until);
    if (!host.guardian.allows()) {
      host.guardian.disarmed();
      return false;
    }
    deadline = Optional.of(until);
    return true;
  }

  /** PostgreSQL has exited, and its guardian with it; returns whether the deadline had come. */
  boolean exited() {
    var hadCome = deadline.filter(it -> !left(it).isPositive()).isPresent();
    deadline = Optional.empty();
    open = false;
    return hadCome;
  }

  /** Returns the action that sends an order to the guardian. The agent may hang before it runs. */
  Runnable line(GuardianRules.Order order, NodeState node) {
    var run = host.postgres.startCount();
    var madeAt = host.now();
    return () -> {
      if (host.postgres.runs() && host.postgres.startCount() == run) {
        write(order, node, madeAt);
      }
    };
  }

  private void write(GuardianRules.Order order, NodeState node, Duration madeAt) {
    var primary = host.postgres.phase == Postgres.Phase.PRIMARY;
    switch (order) {
      case GuardianRules.Order.StopBefore(var until, _, _) -> {
        var told =
            world.mutation == Mutation.GUARDIAN_TOLD_WHAT_REMAINS
                ? until.plus(host.now().minus(madeAt))
                : until;
        if (told.minus(until).compareTo(world.conditions.margin()) > 0) {
          host.agent().pause(HANGS_AGAIN_US); // only the guardian can stop the primary now
        }
        if (told.compareTo(host.now()) > 0) {
          deadline = Optional.of(until);
          open = false;
          var isDropped =
              (world.mutation == Mutation.PROMOTION_WITHOUT_LEAVE && !primary)
                  || (world.mutation == Mutation.RESUMED_UNGUARDED && node.isPaused() && primary);
          if (!isDropped) {
            host.guardian.setDeadline(told);
          }
        }
      }
      case GuardianRules.Order.LetRun() -> {
        if (primary && !open) {
          world.marks.reached(Mark.LEFT_TO_RUN);
          world.marks.reached(EtcdMark.UNBOUND_IN_A_PAUSE);
        }
        deadline = Optional.empty();
        open = true;
        host.guardian.disarmed();
      }
      case GuardianRules.Order.Nothing() -> {
        if (primary && open) {
          world.marks.reached(EtcdMark.PRIMARY_WITHOUT_A_LEASE);
        }
      }
    }
  }

  HostObservations.Guardian read() {
    var runs = host.postgres.runs();
    var state =
        deadline
            .<HaView.GuardianDeadline>map(it -> new HaView.GuardianDeadline.In(left(it)))
            .orElseGet(() ->
                open ? new HaView.GuardianDeadline.Open() : new HaView.GuardianDeadline.None());
    return new HostObservations.Guardian(runs, runs, state, Optional.empty());
  }

  private Duration left(Duration until) {
    return until.minus(world.conditions.margin()).minus(host.now());
  }
}
