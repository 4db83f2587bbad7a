package dev.matriarch.app.cli.data;

import dev.matriarch.app.cli.restart.ChosenMembers;
import dev.matriarch.app.cli.restart.Waiting;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.table.MemberListing;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.AcceptDataPolicy;
import dev.matriarch.protocol.operator.RoleChangeRules;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import dev.matriarch.protocol.response.DataComparison;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code accept-data}: a member's upgraded or restored data replaces that of the whole cluster. */
@Command(
    name = "accept-data",
    description = {
      "Make a member's upgraded or restored data the data of the cluster.",
      "The cluster must be paused, and the primary stopped. The pause ends, the member becomes the"
          + " leader, and the other members move their data aside and are cloned."
    })
public final class AcceptDataCommand extends ChangeCommand {
  private static final String PATH = "/accept-data";
  private static final Duration ELECTION = Duration.ofMinutes(5);
  private static final int DONE = 200;
  private static final int BUSY = 409;

  @Mixin private final Consent consent = new Consent();

  @Parameters(
      paramLabel = "MEMBER",
      arity = "1..*",
      description =
          "The member with the new data, and any others that have an identical copy, optionally"
              + " after the cluster name.")
  private List<String> names = new ArrayList<>();

  @Option(
      names = "--directory",
      paramLabel = "DIR",
      description =
          "Take the data from this directory beside the member's data directory, which is moved"
              + " aside.")
  private Optional<String> directory = Optional.empty();

  @Option(
      names = "--ignore-unreachable",
      description = "Continue although members are unreachable.")
  private boolean ignoresUnreachable;

  @Override
  public Integer call() {
    try (var agents = agents()) {
      var cluster = agents.cluster();
      var holders = ChosenMembers.inGivenOrder(cluster, names);
      var first = holders.getFirst();
      var check = check(agents, cluster, holders);
      if (check.accepted()) {
        out().printf("The data of %s has already been accepted.%n", first.name());
        begin(agents, List.of(first), check);
      } else {
        confirm(cluster, holders, check);
        begin(agents, holders, check);
      }
      out().flush();
      new Waiting(out(), Optional.empty()).until(() -> proposal(agents, first));
      agents.prefer(AgentClient.addressOf(first));
      new Waiting(out(), Optional.of(ELECTION), agents)
          .until(
              agents::members,
              it -> RoleChangeRules.notInRole(it, agents.leaderStatus(it), PgRole.PRIMARY));
      MemberListing.printAfterPromotion(agents.cluster(), out());
      out()
          .println(
              "Success: the cluster runs on the new data, and is no longer paused. `matriarch list`"
                  + " shows the progress of the clones. Take a new backup.");
    }
    return 0;
  }

  static Member member(ClusterReport cluster, String name) {
    return cluster
        .member(name)
        .orElseThrow(() -> new CliFailure("%s is not a member of the cluster".formatted(name)));
  }

  /**
   * Returns the first holder's check.
   *
   * @throws CliFailure with the problems of all members
   */
  private DataComparison check(AgentClient agents, ClusterReport cluster, List<Member> holders) {
    var checks = new LinkedHashMap<NodeId, DataComparison>();
    holders.forEach(it -> checks.put(new NodeId(it.name()), check(agents, it)));
    var first = checks.firstEntry().getValue();
    if (first.accepted()) {
      return first;
    }
    var problems = new ArrayList<>(AcceptDataPolicy.ofHolders(checks));
    var major = first.offered().flatMap(DataComparison.Data::major);
    if (major.isPresent()) {
      for (var member : AcceptDataPolicy.cloned(cluster.only(it -> !it.isUnreachable()), holders)) {
        var reply = post(agents, member, Map.of("step", "binaries", "major", major.get()));
        if (reply.status() != DONE) {
          problems.add(refusal(member, reply));
        }
      }
    }
    if (!problems.isEmpty()) {
      throw new CliFailure(
          "could not accept the data; nothing was changed:\n  - "
              + String.join("\n  - ", problems));
    }
    return first;
  }

  private DataComparison check(AgentClient agents, Member holder) {
    return require(holder, post(agents, holder, body("check"))).as(DataComparison.class);
  }

  private void confirm(ClusterReport cluster, List<Member> holders, DataComparison check) {
    out().println("Current data: " + describe(check.current()));
    out().println("New data:     " + describe(check.offered().orElseThrow()));
    out().println("Every commit in the current data that the new data lacks will be lost.");
    var others = AcceptDataPolicy.cloned(cluster, holders).stream().map(Member::name).toList();
    if (!others.isEmpty()) {
      out()
          .printf(
              "These members move their data aside and are cloned: %s.%n",
              String.join(", ", others));
    }
    consent.require(
        "Are you sure you want to replace the data of cluster %s with that of %s?"
            .formatted(cluster.scope(), holders.getFirst().name()),
        "Aborting, nothing was changed",
        out());
  }

  private static String describe(DataComparison.Data data) {
    return "system identifier %s, PostgreSQL %s, timeline %s, position %s"
        .formatted(
            Stream.of(data.systemIdentifier(), data.major(), data.timeline(), data.lsn())
                .map(it -> it.map(Object::toString).orElse("unknown"))
                .toArray());
  }

  /** The further holders are prepared first, and pass their ID on to the one that proposes. */
  private void begin(AgentClient agents, List<Member> holders, DataComparison check) {
    var body = body("prepare");
    body.put("fingerprint", check.fingerprint().orElse(""));
    var first = holders.getFirst();
    if (post(agents, first, Map.of("step", "progress")).status() == BUSY) {
      out()
          .printf(
              "%s is still working on an earlier request; waiting for that one.%n", first.name());
      return;
    }
    var further = holders.subList(1, holders.size());
    for (var holder : further) {
      body.put("id", require(holder, post(agents, holder, body)).text());
    }
    body.put("step", "accept");
    body.put("others", further.stream().map(Member::name).toList());
    require(first, post(agents, first, body));
  }

  private static Optional<String> proposal(AgentClient agents, Member holder) {
    var reply = post(agents, holder, Map.of("step", "progress"));
    if (reply.status() == BUSY) {
      return Optional.of("waiting for the members to agree, which can take as long as ttl");
    }
    if (reply.status() != DONE) {
      throw new CliFailure(
          refusal(holder, reply)
              + "\n"
              + "The new data is in the data directory. Do not resume the cluster; run this command"
              + " again.");
    }
    return Optional.empty();
  }

  private Map<String, Object> body(String step) {
    var body = new LinkedHashMap<String, Object>();
    body.put("step", step);
    body.put("ignore_unreachable", ignoresUnreachable);
    directory.ifPresent(it -> body.put("directory", it));
    return body;
  }

  private static AgentClient.Reply post(AgentClient agents, Member member, Map<String, ?> body) {
    return agents.post(member, PATH, body);
  }

  private static AgentClient.Reply require(Member member, AgentClient.Reply reply) {
    if (reply.status() != DONE) {
      throw new CliFailure(refusal(member, reply));
    }
    return reply;
  }

  private static String refusal(Member member, AgentClient.Reply reply) {
    return "%s: %s"
        .formatted(
            member.name(),
            reply.isUnknownRequest() ? "it runs Patroni, which cannot accept data." : reply.text());
  }
}
