package dev.matriarch.app.cli.member;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.member.ClientUpdate;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.protocol.operator.request.MemberRequest.Kind;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code member set-address}. */
@Command(
    name = "set-address",
    description = "Change the address of a member, which keeps its data.")
final class SetAddressCommand extends HostCommand {
  @Parameters(
      index = "0",
      paramLabel = "MEMBER",
      description = "The member. Its agent must be stopped.")
  private String name = "";

  @Parameters(index = "1", paramLabel = "HOST", description = "Its new IP address or host name.")
  private String host = "";

  @Override
  void run(AgentClient agents, AgentSettings own) {
    var member = Member.parse(name + "=" + host, 0, false);
    var address = address(member, own);
    var change = new MemberChange(agents, Kind.SET_ADDRESS, name, Optional.of(address));
    var members = change.check();
    var clients = ClientUpdate.before(Kind.SET_ADDRESS, name, members, agents, directory(own));
    var folder = folder(member, agents, own);
    apply(change, HbaUpdate.of(change, members, false), folder, own);
    out().println("The cluster now expects %s at %s.".formatted(name, address));
    if (tls(own).isPresent()) {
      out().println("Copy its new certificate, and install it there as root:");
      out().println("  " + folder.copyCommand());
      out().println("  matriarch install --certificates " + name);
    }
    out()
        .println(
            "Replace the old address with %s throughout the configuration file of %s, and start its agent."
                .formatted(address.urlHost(), name));
    clients.run(out(), err());
  }
}
