package dev.matriarch.app.cli;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.table.MemberListing;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code leave-etcd}: switches a running cluster from etcd to the built-in election. */
@Command(
    name = "leave-etcd",
    description = {
      "Switch the cluster from etcd to the built-in leader election.",
      "PostgreSQL keeps running. The cluster stays on etcd unless the members elect the current"
          + " primary."
    })
public final class LeaveEtcdCommand extends ChangeCommand {
  private static final String PATH = "/leave-store";
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
  private static final Duration ANSWER = Duration.ofSeconds(3);

  /** Longer than the timeout after which the leader abandons the attempt. */
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  /** A grace period in which members may not have learned of the attempt yet. */
  private static final Duration BEGINS_WITHIN = Duration.ofSeconds(5);

  private static final int DONE = 200;
  private static final int UNDER_WAY = 409;

  @Mixin private final Consent consent = new Consent();

  @Override
  public Integer call() {
    try (var agents = agents()) {
      var cluster = agents.cluster();
      MemberListing.print(cluster, out());
      var silent =
          cluster.members().stream().filter(Member::isUnreachable).map(Member::name).toList();
      if (!silent.isEmpty()) {
        throw new CliFailure(
            "unreachable members: %s. All members must be running to leave etcd."
                .formatted(String.join(", ", silent)));
      }
      var leader = cluster.leader().orElseThrow(() -> new CliFailure("the cluster has no leader"));
      consent.require(
          "Is this member list complete, and do you want to switch from etcd to the"
              + " built-in leader election?",
          "Aborting, nothing was changed",
          out());
      var reply = agents.post(leader, PATH, Map.of());
      if (reply.status() != DONE) {
        throw new CliFailure(reply.text());
      }
      out().println(reply.text());
      out().flush();
      follow(agents, cluster, out());
    }
    return 0;
  }

  private static void follow(AgentClient agents, ClusterReport cluster, PrintWriter out) {
    var began = System.nanoTime();
    var last = new HashMap<String, String>();
    var awaited = new TreeSet<>(cluster.members().stream().map(Member::name).toList());
    var isBegun = false;
    while (!awaited.isEmpty()) {
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      var isUnderWay = false;
      for (var member : cluster.members()) {
        var said = progress(agents, member);
        isUnderWay |= said.filter(it -> it.status() != UNDER_WAY).isEmpty();
        said.filter(it -> it.status() == DONE).ifPresent(_ -> awaited.remove(member.name()));
        said.filter(it -> it.status() == DONE || it.status() == UNDER_WAY)
            .map(AgentClient.Reply::text)
            .filter(it -> !it.equals(last.put(member.name(), it)))
            .ifPresent(it -> out.println(member.name() + ": " + it));
      }
      out.flush();
      isBegun |= isUnderWay;
      var time = Duration.ofNanos(System.nanoTime() - began);
      var nobodyHasLeft = awaited.size() == cluster.members().size();
      if (nobodyHasLeft && !isUnderWay && (isBegun || time.compareTo(BEGINS_WITHIN) > 0)) {
        throw new CliFailure(
            "the switch was canceled, and the cluster still uses etcd. See the leader's log for the"
                + " reason.");
      }
      if (time.compareTo(TIMEOUT) > 0) {
        throw new CliFailure(
            "could not confirm that these members have left etcd: %s. Keep etcd running until they have."
                .formatted(String.join(", ", awaited)));
      }
    }
    out.println(
        "Success: the cluster uses the built-in leader election. In each configuration file,"
            + " add cluster.members and remove etcd3. Each agent logs the member list at its next"
            + " start.");
  }

  /** A member's progress; empty if it does not respond, as while its actor system restarts. */
  private static Optional<AgentClient.Reply> progress(AgentClient agents, Member member) {
    try {
      return Optional.of(
          agents.post(AgentClient.addressOf(member), PATH, Map.of("progress", true), ANSWER));
    } catch (CliFailure _) {
      return Optional.empty();
    }
  }
}
