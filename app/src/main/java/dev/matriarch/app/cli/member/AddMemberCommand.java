package dev.matriarch.app.cli.member;

import com.fasterxml.jackson.databind.node.MissingNode;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.protocol.operator.request.MemberRequest.Kind;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code member add}. */
@Command(
    name = "add",
    description = "Admit a new member, and write its folder for \"matriarch install\".")
final class AddMemberCommand extends JoinCommand {
  @Parameters(
      paramLabel = "[NAME=]HOST",
      description = "The new member, as an IP address or a host name.")
  private String written = "";

  @Override
  void run(AgentClient agents, AgentSettings own) {
    if (own.store().isPresent() && !written.contains("=")) {
      throw new CliFailure(
          "etcd does not list the members that are down, so a generated name could be in use."
              + " Specify the member as NAME=HOST.");
    }
    var members = own.cluster().members();
    var cluster = agents.cluster();
    var number = cluster.members().size() + 1;
    while (cluster.member("node" + number).isPresent()) {
      number++;
    }
    var member = Member.parse(written, number, witness);
    // A repeated command must choose the same name.
    var named =
        members.entrySet().stream()
            .filter(it -> !written.contains("=") && it.getValue().equals(address(member, own)))
            .map(it -> Member.parse(it.getKey() + "=" + written, 0, witness))
            .findFirst();
    join(Kind.ADD, named.orElse(member), MissingNode.getInstance(), agents, own);
  }
}
