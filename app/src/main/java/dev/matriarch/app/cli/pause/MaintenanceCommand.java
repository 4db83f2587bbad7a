package dev.matriarch.app.cli.pause;

import dev.matriarch.app.cli.restart.Waiting;
import dev.matriarch.app.cli.switchover.SwitchoverLosses;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.protocol.model.PlainText;
import dev.matriarch.protocol.operator.AbsenceRules;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code maintenance}: stops managing one member's PostgreSQL. The other members keep automatic
 * failover.
 */
@Command(
    name = "maintenance",
    description =
        "Turn maintenance mode on or off for one member. The other members keep automatic"
            + " failover.")
public final class MaintenanceCommand extends ChangeCommand {
  private static final String KEY = "maintenance";

  enum Mode {
    on,
    off,
    check
  }

  @Option(names = "--no-wait", description = "Do not wait until the member has applied the change.")
  private boolean atOnce;

  @Option(
      names = "--drain",
      description =
          "With on: also wait until the member's PgBouncer has no clients, so that its host can be"
              + " rebooted without errors.")
  private boolean drains;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      description =
          "Fail if a wait takes longer, such as 30 or 2min. The change stays in effect"
              + " (default: no limit).")
  private Optional<String> timeout = Optional.empty();

  @Parameters(index = "0", paramLabel = "MEMBER", description = "The member name.")
  private String name = "";

  @Parameters(
      index = "1",
      paramLabel = "on|off|check",
      description =
          "on: the agent stops managing PostgreSQL on this member. off: the agent manages it again."
              + " check: change nothing, and fail unless the cluster is healthy and can spare this"
              + " member. It waits only with --timeout.")
  private Mode mode = Mode.on;

  @Override
  public Integer call() {
    if (drains && (mode == Mode.off || atOnce)) {
      throw new CliFailure("--drain cannot be used with off or --no-wait");
    }
    if (mode == Mode.check && (drains || atOnce)) {
      throw new CliFailure("check cannot be used with --drain or --no-wait");
    }
    var limit = timeout.map(Waiting::timeout);
    try (var agents = agents()) {
      var waiting = new Waiting(out(), limit, agents);
      if (mode == Mode.check) {
        check(agents, waiting);
        return 0;
      }
      var member = member(agents);
      if (mode == Mode.on && member.leads()) {
        throw new CliFailure("%s is the leader. Run `matriarch switchover` first.".formatted(name));
      }
      MaintenanceList.set(agents, name, mode == Mode.on);
      if (!atOnce) {
        member = waiting.until(() -> member(agents), this::notApplied);
      }
      if (drains) {
        drain(agents, member, waiting);
      } else if (atOnce || member.isUnreachable()) {
        out()
            .printf(
                "Maintenance mode is set to %s for %s, which %s.%n",
                mode,
                name,
                atOnce ? "has not confirmed it" : "is unreachable and applies it when it returns");
        return 0;
      } else if (mode == Mode.on) {
        Drain.clients(member).map(this::remaining).ifPresent(out()::println);
      }
      out()
          .println(
              mode == Mode.on
                  ? ("Success: %s is in maintenance mode, and is neither a failover candidate nor a"
                          + " synchronous standby. To end it, run `matriarch maintenance %s off`.")
                      .formatted(name, name)
                  : "Success: the agent of %s manages PostgreSQL again".formatted(name));
    }
    return 0;
  }

  private void check(AgentClient agents, Waiting waiting) {
    if (waiting.limit().isPresent()) {
      waiting.until(() -> obstacle(agents));
    } else {
      obstacle(agents)
          .ifPresent(it -> {
            throw new CliFailure(it);
          });
    }
    var member = member(agents);
    var losses = member.leads() ? SwitchoverLosses.warnings(agents, member) : List.<String>of();
    if (!losses.isEmpty()) {
      throw new CliFailure(
          "%s. To accept that, run `matriarch switchover`."
              .formatted(PlainText.line(String.join("; ", losses))));
    }
    out()
        .printf("The cluster can spare %s%s.%n", name, member.leads() ? " after a switchover" : "");
  }

  private Optional<String> obstacle(AgentClient agents) {
    var cluster = agents.cluster();
    var slots = cluster.leader().flatMap(agents::slots);
    return AbsenceRules.obstacle(cluster, slots, member(cluster.members()));
  }

  private String remaining(int clients) {
    return "%s. Before you stop its host, run `matriarch maintenance %s on --drain`."
        .formatted(Drain.text(name, clients), name);
  }

  private void drain(AgentClient agents, Member member, Waiting waiting) {
    if (Drain.clients(member).orElse(0) > 0) {
      out()
          .println(
              "Waiting for the applications to close their connections. A pool does that when a"
                  + " connection reaches its maximum age.");
    }
    var drain = new Drain();
    var last =
        waiting.until(
            () -> member(agents), it -> drain.obstacle(it, Duration.ofNanos(System.nanoTime())));
    out().println(name + (last.pgbouncer().isEmpty() ? " has no PgBouncer." : " is drained."));
  }

  private Member member(AgentClient agents) {
    return member(agents.cluster().members());
  }

  private Member member(List<Member> all) {
    return all.stream()
        .filter(it -> it.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new CliFailure(
                "member \"%s\" does not exist. Members: %s."
                    .formatted(name, String.join(", ", all.stream().map(Member::name).toList()))));
  }

  private Optional<String> notApplied(Member now) {
    if (now.isUnreachable()) {
      return Optional.empty();
    }
    var isOn = mode == Mode.on;
    if (Boolean.TRUE.equals(now.tags().get(KEY)) != isOn || (isOn && Drain.isBeingCounted(now))) {
      return Optional.of(name + " has not applied the change yet");
    }
    return isOn && now.isSynchronous()
        ? Optional.of("commits still wait for " + name)
        : Optional.empty();
  }
}
