package dev.matriarch.app.cli;

import dev.matriarch.app.cli.restart.ChosenMembers;
import dev.matriarch.app.cli.restart.MemberNames;
import dev.matriarch.app.cli.restart.MemberRestart;
import dev.matriarch.app.cli.restart.RoleOption;
import dev.matriarch.app.cli.restart.RollingRestart;
import dev.matriarch.app.cli.restart.Waiting;
import dev.matriarch.app.cli.switchover.SwitchoverLosses;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.client.Prompt;
import dev.matriarch.app.client.ScheduleOption;
import dev.matriarch.app.table.MemberListing;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.operator.RefusalCode;
import dev.matriarch.protocol.operator.RollingRestartRules;
import dev.matriarch.protocol.postgres.ServerVersion;
import dev.matriarch.protocol.response.AgentReport;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code restart}: restarts PostgreSQL while the agent keeps running. */
@Command(name = "restart", description = "Restart PostgreSQL on members, one at a time.")
public final class RestartCommand extends ChangeCommand {

  @Mixin private final ScheduleOption schedule = new ScheduleOption();
  @Mixin private final RoleOption role = new RoleOption();
  @Mixin private final Consent consent = new Consent();
  @Mixin private final MemberNames names = new MemberNames();

  @Option(
      names = "--rolling",
      description =
          "Wait until the cluster is healthy after each restart, and switch over before"
              + " restarting the leader.")
  private boolean rolling;

  @Option(
      names = "--any",
      description = "Restart only one of the selected members, chosen at random.")
  private boolean any;

  @Option(names = "--pending", description = "Restart only members with a pending restart.")
  private boolean pending;

  @Option(
      names = "--pg-version",
      paramLabel = "VERSION",
      description = "Restart only members that run a version older than VERSION.")
  private Optional<String> version = Optional.empty();

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      description = "Time limit for each member, such as 30 or 2min (default: 5min).")
  private Optional<String> timeout = Optional.empty();

  @Override
  public Integer call() {
    // Patroni has no rolling restart, so no script expects its prompts there.
    var asPatroni = dialect().isPatroni() && !rolling;
    var later = asPatroni ? Optional.<String>empty() : schedule.at();
    if (rolling && later.isPresent()) {
      throw new CliFailure("--rolling and --scheduled cannot be used together");
    }
    if (rolling && any) {
      throw new CliFailure("--rolling and --any cannot be used together");
    }
    var limit = timeout.map(Waiting::timeout).orElse(MemberRestart.DEFAULT_TIMEOUT);
    try (var agents = agents()) {
      var waiting = new Waiting(out(), Optional.of(limit), agents);
      var cluster = agents.cluster();
      MemberListing.print(cluster, dialect(), out());
      if (asPatroni) {
        restartAsPatroni(agents, cluster, waiting);
        return 0;
      }
      var chosen = chosen(agents, cluster, later.isEmpty());
      if (chosen.isEmpty()) {
        return 0;
      }
      if (rolling) {
        RollingRestartRules.steps(chosen).stream()
            .filter(RollingRestartRules.Step.SwitchOver.class::isInstance)
            .forEach(it -> SwitchoverLosses.print(agents, it.member(), out()));
      }
      consent.requireFor("restart", chosen, out());
      var order = new MemberRestart(agents, conditions(), waiting);
      if (later.isPresent()) {
        EachMember.requireAll("scheduled", chosen, schedule(agents, chosen, later.get()));
      } else if (rolling) {
        RollingRestart.run(agents, out(), order, cluster, chosen);
        MemberListing.printAfterPromotion(agents.cluster(), out());
      } else {
        EachMember.requireAll("restarted", chosen, restart(chosen, order));
      }
    }
    return 0;
  }

  /** Asks for the time, a confirmation and the version, in this order. */
  private void restartAsPatroni(AgentClient agents, ClusterReport cluster, Waiting waiting) {
    var named =
        ChosenMembers.asPatroni(cluster, names.get(), role.get(), it -> !it.isWitness(), err());
    var later =
        schedule.asked(
            Request.SCHEDULE_RESTART,
            "When should the restart take place (e.g. %s) ",
            consent.isForced(),
            cluster,
            out());
    var chosen = oneIfAny(later.isEmpty() ? onlyPending(named) : named);
    if (chosen.isEmpty()) {
      return;
    }
    if (!consent.isForced()) {
      confirmAsPatroni(chosen, later, new Prompt(out()));
    }
    version.ifPresent(RestartCommand::number);
    if (later.isEmpty()) {
      restart(chosen, new MemberRestart(agents, conditions(), waiting));
      return;
    }
    for (var member : chosen) {
      if (consent.isForced() && member.scheduledRestart().isPresent()) {
        agents.delete(Optional.of(AgentClient.addressOf(member)), "/restart");
      }
    }
    schedule(agents, chosen, later.get());
  }

  private void confirmAsPatroni(List<Member> chosen, Optional<String> later, Prompt prompt) {
    var members = ChosenMembers.names(chosen);
    var what =
        later
            .map(it -> "schedule restart of members %s at %s".formatted(members, it))
            .orElse("restart members " + members);
    consent.require("Are you sure you want to %s?".formatted(what), "Aborted restart", out());
    var question = "Restart if the PostgreSQL version is less than provided (e.g. 9.5.2) ";
    version = version.or(() -> Optional.of(prompt.text(question, "")).filter(it -> !it.isEmpty()));
  }

  /**
   * Stops at the first member that does not come back: the cause may be the same on all. Only one
   * that was unreachable before, or that the conditions exclude, is passed over.
   *
   * @throws CliFailure when it stops before the last member
   */
  private List<Member> restart(List<Member> chosen, MemberRestart order) {
    var done = new ArrayList<Member>();
    for (var member : chosen) {
      var passedOver = new AtomicBoolean(member.isUnreachable() || member.isWitness());
      done.addAll(
          send(
              List.of(member),
              it -> {
                var reply = order.carryOut(it);
                passedOver.compareAndSet(
                    false, reply.isRefusedWith(RefusalCode.CONDITIONS_NOT_MET));
                return reply;
              }));
      if (!done.contains(member) && !passedOver.get() && !member.equals(chosen.getLast())) {
        EachMember.requireAll("restarted", chosen, done);
      }
    }
    return done;
  }

  private List<Member> schedule(AgentClient agents, List<Member> chosen, String at) {
    var body = conditions();
    body.put("schedule", at);
    return send(chosen, it -> agents.post(it, "/restart", body));
  }

  private List<Member> send(List<Member> members, Function<Member, AgentClient.Reply> request) {
    var preposition = dialect().isPatroni() ? "on" : "for";
    return EachMember.request(
        "restart",
        members,
        request,
        (member, reply) ->
            "Success: restart%s %s member %s%s"
                .formatted(
                    reply.status() == 202 ? " scheduled" : "",
                    preposition,
                    member.name(),
                    MemberRestart.notes(reply)),
        spec.commandLine());
  }

  /**
   * Selects the members. For a scheduled restart, the agents check the pending-restart and version
   * conditions when it is due.
   */
  private List<Member> chosen(AgentClient agents, ClusterReport cluster, boolean now) {
    var olderThan = version.map(RestartCommand::number).filter(_ -> now);
    var named = ChosenMembers.of(cluster, names.get(), role.get());
    if (named.isEmpty()) {
      out().println("Nothing to restart: no member has that role");
    }
    var older =
        only(
            now ? onlyPending(named) : named,
            it -> olderThan.isEmpty() || isOlder(agents, it, olderThan.get()),
            "runs an older version than " + version.orElse(""));
    return oneIfAny(older);
  }

  private List<Member> onlyPending(List<Member> members) {
    return only(members, it -> !pending || it.pendingRestart(), "has a pending restart");
  }

  /** Prints the condition if it excludes the last member. */
  private List<Member> only(List<Member> members, Predicate<Member> test, String condition) {
    var left = members.stream().filter(test).toList();
    if (left.isEmpty() && !members.isEmpty()) {
      out().println("Nothing to restart: no member " + condition);
    }
    return left;
  }

  private List<Member> oneIfAny(List<Member> members) {
    return any && !members.isEmpty()
        ? List.of(members.get(ThreadLocalRandom.current().nextInt(members.size())))
        : members;
  }

  private static boolean isOlder(AgentClient agents, Member member, int version) {
    return !member.isUnreachable()
        && agents
            .status(member)
            .flatMap(AgentReport::serverVersion)
            .filter(it -> it < version)
            .isPresent();
  }

  private static int number(String version) {
    return ServerVersion.parse(version)
        .orElseThrow(() -> new CliFailure("--pg-version must be a version such as 17 or 17.2"));
  }

  /** The conditions that the agents check again, because the cluster may change during a prompt. */
  private SequencedMap<String, String> conditions() {
    var conditions = new LinkedHashMap<String, String>();
    role.get().condition().ifPresent(it -> conditions.put("role", it));
    version.ifPresent(it -> conditions.put("postgres_version", it));
    timeout.ifPresent(it -> conditions.put("timeout", it));
    if (pending) {
      conditions.put("restart_pending", "true");
    }
    return conditions;
  }
}
