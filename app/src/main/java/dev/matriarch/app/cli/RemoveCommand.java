package dev.matriarch.app.cli;

import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.table.MemberListing;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code remove}: revokes a member's vote. {@code member remove} has superseded it. */
@Command(
    name = "remove",
    hidden = true,
    description = "Revoke a member's vote. It can rejoin; `member remove` removes it permanently.")
public final class RemoveCommand extends ChangeCommand {

  /** The leader needs a few seconds to notice that an agent has stopped. */
  private static final Duration STOP_NOTICED = Duration.ofSeconds(5);

  private static final Duration RETRY = Duration.ofSeconds(1);

  @Mixin private final Consent consent = new Consent();

  @Parameters(
      paramLabel = "MEMBER",
      description = "The member to remove. Its agent must be stopped.")
  private String name = "";

  @Override
  public Integer call() {
    try (var agents = agents()) {
      var cluster = agents.cluster();
      if (name.equals(cluster.scope())) {
        throw new CliFailure(
            ("%s is the cluster name, not a member. To remove the state of the cluster, run"
                    + " `patronictl remove %s`.")
                .formatted(name, name));
      }
      var leader =
          cluster
              .leader()
              .orElseThrow(
                  () -> new CliFailure("could not remove the member: the cluster has no leader"));
      MemberListing.print(cluster, out());
      consent.require(
          "Are you sure you want to remove member %s permanently?".formatted(name),
          "Aborting, nothing was changed",
          out());
      var deadline = System.nanoTime() + STOP_NOTICED.toNanos();
      var reply = agents.post(leader, "/remove", Map.of("member", name));
      while (reply.status() == 412
          && cluster.member(name).isPresent()
          && System.nanoTime() < deadline) {
        LockSupport.parkNanos(RETRY.toNanos());
        reply = agents.post(leader, "/remove", Map.of("member", name));
      }
      if (reply.status() != 200) {
        throw new CliFailure(reply.text());
      }
      out()
          .println(
              "Success: %s. Also remove it from cluster.members on the other members."
                  .formatted(reply.text()));
    }
    return 0;
  }
}
