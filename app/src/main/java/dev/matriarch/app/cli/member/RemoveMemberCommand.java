package dev.matriarch.app.cli.member;

import dev.matriarch.app.cli.certificate.CertificateClient;
import dev.matriarch.app.cli.client.ChangeCommand;
import dev.matriarch.app.cli.client.Consent;
import dev.matriarch.config.SettingsWarnings;
import dev.matriarch.protocol.operator.request.MemberRequest.Kind;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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

  @Override
  public Integer call() {
    try (var agents = agents()) {
      var change = new MemberChange(agents, Kind.REMOVE, name, Optional.empty());
      var remaining = change.check().keySet();
      var usesEtcd = MemberChange.usesEtcd(agents);
      if (remaining.size() == 2 && !usesEtcd) {
        err().println("warning: " + SettingsWarnings.TWO_MEMBERS);
      }
      consent.require(
          "Are you sure you want to remove member %s permanently?".formatted(name),
          "Aborting, nothing was changed",
          out());
      change.apply();
      out().println("Removed %s. Members: %s.".formatted(name, String.join(", ", remaining)));
      out()
          .println(
              "Its host still has the data. Stop PostgreSQL and PgBouncer there, because open"
                  + " sessions outlast a password, and erase it.");
      if (usesEtcd) {
        out().println("It can still log in to etcd, and its agent would rejoin if it started.");
      }
      out().println(HostCommand.UPDATE_CLIENTS);
      former.lockOutRemoved(name, new CertificateClient(agents, out(), err()), consent);
    }
    return 0;
  }
}
