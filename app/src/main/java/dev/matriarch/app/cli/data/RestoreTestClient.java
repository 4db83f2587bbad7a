package dev.matriarch.app.cli.data;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ProgressLines;
import dev.matriarch.app.table.ResultOption;
import dev.matriarch.protocol.response.AgentReport;
import dev.matriarch.protocol.response.BackupStatus;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import dev.matriarch.protocol.response.StartedJob;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** {@code backup --test}: chooses a member, starts the test there, and follows it. */
record RestoreTestClient(AgentClient agents, ResultOption result) {
  private static final Duration POLL_EVERY = Duration.ofMillis(500);
  private static final Duration LOST_AFTER = Duration.ofMinutes(1);

  /** Another host's agent must not answer in place of this one: two timers would both act. */
  boolean isOnLeader() {
    var own = agents.addresses().getFirst();
    var name =
        agents
            .status(own)
            .orElseThrow(() -> new CliFailure("the agent at %s is unreachable".formatted(own)))
            .name();
    return agents.cluster().member(name).filter(it -> it.isPrimary()).isPresent();
  }

  void run(Optional<String> named) throws InterruptedException {
    var cluster = agents.cluster();
    var member = named.map(it -> named(cluster, it)).orElseGet(() -> choose(cluster));
    // Only the leader itself knows at once of the first backup.
    var known = cluster.leader().flatMap(agents::status).flatMap(AgentReport::backup);
    if (known
        .filter(it -> it.text().isPresent() && it.last().isEmpty() && it.error().isEmpty())
        .isPresent()) {
      throw new CliFailure("there is no good backup to test. Run `matriarch backup` first.");
    }
    var reply = agents.post(member, "/test-backup", Map.of());
    if (reply.status() != 202) {
      throw refusal("start a restore test", member, reply);
    }
    print(
        "A restore test is running on %s. It continues if you interrupt this command."
            .formatted(member.name()));
    follow(member, reply.as(StartedJob.class).id());
  }

  static CliFailure refusal(String action, Member member, AgentClient.Reply reply) {
    return new CliFailure(
        "could not %s on %s: %s"
            .formatted(
                action, member.name(), reply.status() == 501 ? "it runs Patroni." : reply.text()));
  }

  static Member named(ClusterReport cluster, String name) {
    var members = StepClient.withData(cluster).stream().filter(it -> !it.isUnreachable()).toList();
    return members.stream()
        .filter(it -> it.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new CliFailure(
                "\"%s\" is not a reachable member with PostgreSQL. Choose one of: %s."
                    .formatted(
                        name,
                        members.stream().map(Member::name).collect(Collectors.joining(", ")))));
  }

  /** Prefers the standby that commits and failovers depend on least. */
  static Member choose(ClusterReport cluster) {
    var members = StepClient.withData(cluster);
    var reachable = members.stream().filter(it -> !it.isUnreachable()).toList();
    return reachable.stream()
        .filter(it ->
            it.backup()
                .flatMap(BackupStatus::testJob)
                .filter(job -> job.state().equals("running"))
                .isPresent())
        .findFirst()
        .or(() ->
            reachable.stream()
                .filter(it -> !it.leads() && it.replicates())
                .min(
                    Comparator.comparing(Member::isSynchronous)
                        .thenComparing(Member::mayBePromoted)))
        .or(() -> cluster.leader().filter(_ -> members.size() == 1))
        .orElseThrow(() ->
            new CliFailure(
                "no standby is replicating. Try again later, or name a member with --on."));
  }

  private void follow(Member member, long id) throws InterruptedException {
    var seen = System.nanoTime();
    var lines = new ProgressLines(this::print);
    while (System.nanoTime() - seen < LOST_AFTER.toNanos()) {
      Thread.sleep(POLL_EVERY);
      var job =
          agents
              .status(member)
              .flatMap(AgentReport::backup)
              .flatMap(BackupStatus::testJob)
              .filter(it -> it.id() == id);
      if (job.isEmpty()) {
        continue;
      }
      seen = System.nanoTime();
      var text = job.get().text();
      if (Set.of("passed", "failed", "canceled").contains(job.get().state())) {
        result.print(StepClient.ofMember(member.name(), job.get()));
      }
      switch (job.get().state()) {
        case "passed" -> {
          print("Success: " + text);
          return;
        }
        case "failed" -> throw new CliFailure("the restore test failed: " + text);
        case "canceled" ->
            throw new CliFailure(
                "the restore test was canceled, because %s. It is repeated automatically, or you can run it again."
                    .formatted(text));
        default -> lines.show(text);
      }
    }
    throw new CliFailure(
        "the outcome of the restore test is unknown: the agent of %s is unreachable or was restarted. Check the last result with `matriarch list`."
            .formatted(member.name()));
  }

  private void print(String line) {
    result.messages().println(line);
    result.messages().flush();
  }
}
