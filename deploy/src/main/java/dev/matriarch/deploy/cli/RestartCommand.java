package dev.matriarch.deploy.cli;

import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.deploy.cli.client.AgentClient;
import dev.matriarch.deploy.cli.client.CliFailure;
import dev.matriarch.deploy.cli.client.ClusterReport;
import dev.matriarch.deploy.cli.client.ClusterReport.Member;
import dev.matriarch.deploy.cli.client.Connection;
import dev.matriarch.deploy.cli.client.Later;
import dev.matriarch.deploy.cli.client.OrderConnection;
import dev.matriarch.deploy.cli.client.TargetCluster;
import dev.matriarch.deploy.cli.restart.ChosenMembers;
import dev.matriarch.deploy.cli.restart.RestartOrder;
import dev.matriarch.deploy.cli.restart.RollingRestart;
import dev.matriarch.deploy.cli.restart.Waiting;
import dev.matriarch.deploy.cli.table.MemberListing;
import dev.matriarch.protocol.operator.RestartPolicy;
import dev.matriarch.protocol.postgres.ServerVersion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code restart}: PostgreSQL is stopped and started, its agent goes on. */
@Command(
    name = "restart",
    description = "Restart the PostgreSQL of members, one after the other.",
    mixinStandardHelpOptions = true)
public final class RestartCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private final Connection connection = new OrderConnection();
  @Mixin private final Later schedule = new Later();

  @Option(
      names = "--rolling",
      description =
          "Go on only when all is well again, and let another member lead before the leader's"
              + " turn.")
  private boolean rolling;

  @Option(
      names = {"-r", "--role"},
      paramLabel = "ROLE",
      description = "Only members with this role: ${COMPLETION-CANDIDATES}.")
  private ChosenMembers.Role role = ChosenMembers.Role.ANY;

  @Option(names = "--any", description = "Only one of them, by chance.")
  private boolean any;

  @Option(names = "--pending", description = "Only where a setting waits for a restart.")
  private boolean pending;

  @Option(
      names = "--pg-version",
      paramLabel = "VERSION",
      description = "Only where an older PostgreSQL runs, as than 17.2.")
  private Optional<String> version = Optional.empty();

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      description = "So long may each one take, 30 or 2min; without it 5min.")
  private Optional<String> timeout = Optional.empty();

  @Option(names = "--force", description = "Do not ask.")
  private boolean force;

  @Parameters(
      arity = "0..*",
      paramLabel = "MEMBER",
      description = "Only these members; the cluster's name may stand before them.")
  private List<String> names = new ArrayList<>();

  @Override
  public Integer call() {
    var later = schedule.at();
    if (rolling && later.isPresent()) {
      throw new CliFailure("--rolling begins at once: leave it or --scheduled out");
    }
    if (rolling && any) {
      throw new CliFailure("--rolling is for several members, and --any for one: leave one out");
    }
    var limit = timeout.map(RestartCommand::duration).orElse(RestartOrder.USUAL);
    var out = spec.commandLine().getOut();
    try (var agents = TargetCluster.agents(connection, spec)) {
      var cluster = agents.cluster();
      MemberListing.print(cluster, out);
      var chosen = chosen(agents, cluster, later.isEmpty());
      if (chosen.isEmpty()) {
        out.println("There is no such member to restart");
        return 0;
      }
      if (!force) {
        EachMember.confirm("restart", chosen, out);
      }
      if (later.isPresent()) {
        schedule(agents, chosen, later.get());
        return 0;
      }
      var order = new RestartOrder(agents, conditions(), new Waiting(out, Optional.of(limit)));
      if (rolling) {
        RollingRestart.run(agents, out, order, cluster, chosen);
        MemberListing.print(agents.cluster(), out);
      } else {
        EachMember.requireAll("restarted", chosen, restart(chosen, order));
      }
    }
    return 0;
  }

  /**
   * Stops at the first member that does not come back: the cause may be the same on all. Only one
   * that was unreachable before, or that the conditions exclude, is passed over.
   */
  private List<Member> restart(List<Member> chosen, RestartOrder order) {
    var done = new ArrayList<Member>();
    for (var member : chosen) {
      var passedOver = new AtomicBoolean(member.isSilent() || member.isWitness());
      done.addAll(
          EachMember.order(
              "restart",
              List.of(member),
              it -> {
                var reply = order.carryOut(it);
                passedOver.compareAndSet(false, reply.text().startsWith(RestartPolicy.NOT_MET));
                return reply;
              },
              spec.commandLine()));
      if (!done.contains(member) && !passedOver.get()) {
        break;
      }
    }
    return done;
  }

  private void schedule(AgentClient agents, List<Member> chosen, String at) {
    var body = conditions();
    body.put("schedule", at);
    var done =
        EachMember.order(
            "restart",
            chosen,
            it -> agents.post(Optional.of(it.agent()), "/restart", body),
            spec.commandLine());
    EachMember.requireAll("scheduled", chosen, done);
  }

  /** For a later restart it does not count what waits or runs by now: the agents look then. */
  private List<Member> chosen(AgentClient agents, ClusterReport cluster, boolean now) {
    var olderThan = version.map(RestartCommand::number).filter(_ -> now);
    var chosen =
        ChosenMembers.of(cluster, names, role).stream()
            .filter(it -> !now || !pending || it.json().path("pending_restart").asBoolean())
            .filter(it -> olderThan.isEmpty() || isOlder(agents, it, olderThan.get()))
            .toList();
    return any && !chosen.isEmpty()
        ? List.of(chosen.get(ThreadLocalRandom.current().nextInt(chosen.size())))
        : chosen;
  }

  private static boolean isOlder(AgentClient agents, Member member, int version) {
    return !member.isSilent()
        && agents
            .status(member.agent())
            .map(it -> it.path("server_version").asInt(Integer.MAX_VALUE))
            .filter(it -> it < version)
            .isPresent();
  }

  private static int number(String version) {
    return ServerVersion.parse(version)
        .orElseThrow(() -> new CliFailure("--pg-version takes one like 17 or 17.2"));
  }

  private static Duration duration(String text) {
    return Quantity.duration(text)
        .filter(Duration::isPositive)
        .orElseThrow(() -> new CliFailure("--timeout takes a time above 0, like 30 or 2min"));
  }

  /** The agents look again: much can change while somebody thinks about a question. */
  private SequencedMap<String, String> conditions() {
    var conditions = new LinkedHashMap<String, String>();
    role.condition().ifPresent(it -> conditions.put("role", it));
    version.ifPresent(it -> conditions.put("postgres_version", it));
    timeout.ifPresent(it -> conditions.put("timeout", it));
    if (pending) {
      conditions.put("restart_pending", "true");
    }
    return conditions;
  }
}
