package dev.matriarch.app.cli.member;

import dev.matriarch.app.cli.pause.MaintenanceList;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CertificateClient;
import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.setup.member.ClientUpdate;
import dev.matriarch.config.SettingsWarnings;
import dev.matriarch.protocol.operator.request.MemberRequest.Kind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code member remove}. */
@Command(
    name = "remove",
    description =
        "Remove a member permanently, and revoke its certificates. Its data is not deleted.")
final class RemoveMemberCommand extends ChangeCommand {
  @Mixin private final Consent consent = new Consent();
  @Mixin private final FormerHost former = new FormerHost();

  @Parameters(
      paramLabel = "MEMBER",
      description = "The member to remove. Its agent must be stopped.")
  private String name = "";

  @Option(
      names = "--dir",
      paramLabel = "DIRECTORY",
      description =
          "The directory that \"matriarch init\" created, whose folder for the clients is updated"
              + " (default: ./CLUSTER, if it exists).")
  private Optional<Path> directory = Optional.empty();

  @Override
  public Integer call() {
    if (directory.isPresent() && !Files.isDirectory(directory.get())) {
      throw new CliFailure(
          "--dir: %s is not a directory; nothing was changed.".formatted(directory.get()));
    }
    try (var agents = agents()) {
      var change = new MemberChange(agents, Kind.REMOVE, name, Optional.empty());
      var members = change.check();
      var removedFrom = Optional.ofNullable(members.remove(name));
      var remaining = members.keySet();
      var written = directory.orElseGet(() -> Path.of(agents.cluster().scope()));
      var clients = ClientUpdate.before(Kind.REMOVE, name, members, agents, written);
      var usesEtcd = MemberChange.usesEtcd(agents);
      if (remaining.size() == 2 && !usesEtcd) {
        err().println("warning: " + SettingsWarnings.TWO_MEMBERS);
      }
      removedFrom.ifPresent(_ ->
          out()
              .println(
                  "%s is no longer a member. This repeats the other steps of its removal."
                      .formatted(name)));
      var hba =
          removedFrom
              .map(it -> HbaUpdate.afterRemoval(agents, members, it))
              .orElseGet(() -> HbaUpdate.of(change, members, false));
      hba.announce(out());
      var advice = NodeCountAdvice.of(agents, remaining, name, false);
      consent.require(
          "Are you sure you want to remove member %s permanently?".formatted(name),
          "Aborting, nothing was changed",
          out());
      change.apply();
      hba.run(agents, err());
      endMaintenance(agents);
      out().println("Removed %s. Members: %s.".formatted(name, String.join(", ", remaining)));
      out()
          .println(
              "Its host still has the data. Stop PostgreSQL and PgBouncer there, because open"
                  + " sessions outlast a password, and erase it.");
      if (usesEtcd) {
        out().println("It can still log in to etcd, and its agent would rejoin if it started.");
      }
      advice.ifPresent(out()::println);
      clients.run(out(), err());
      former.lockOutRemoved(name, new CertificateClient(agents, out(), err()), consent);
    }
    return 0;
  }

  /** The member may have been drained, and a later one of this name must not inherit that. */
  private void endMaintenance(AgentClient agents) {
    try {
      MaintenanceList.set(agents, name, false);
    } catch (CliFailure e) {
      err()
          .println(
              "warning: if the key maintenance names %s, remove it with `matriarch edit-config`: %s"
                  .formatted(name, e.getMessage()));
    }
  }
}
