package dev.matriarch.app.cli.member;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CertificateClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.config.password.RotatedSettings;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.protocol.operator.request.MemberRequest.Kind;
import dev.matriarch.replacement.ResponseJson;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code member replace}. */
@Command(
    name = "replace",
    description =
        "Replace a failed member with an empty host, and write its folder for \"matriarch"
            + " install\".")
final class ReplaceMemberCommand extends JoinCommand {
  @Mixin private final FormerHost former = new FormerHost();

  @Parameters(
      index = "0",
      paramLabel = "MEMBER",
      description = "The member. Its old host must stay off.")
  private String name = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "HOST",
      description = "The IP address or name of the new host (default: that of the old one).")
  private Optional<String> host = Optional.empty();

  @Override
  void run(AgentClient agents, AgentSettings own) {
    if (former.wantsRotation() && own.cluster().tls().isEmpty()) {
      throw new CliFailure(
          "--rotate-passwords requires cluster.tls; otherwise the old host"
              + " would receive the new passwords. Nothing was changed.");
    }
    var at =
        host.orElseGet(new MemberChange(agents, Kind.REPLACE, name, Optional.empty())::currentHost);
    var last =
        agents
            .cluster()
            .member(name)
            .map(ResponseJson::tree)
            .orElseGet(JsonNodeFactory.instance::objectNode);
    var isKnown = last.has("api_url");
    var written =
        join(
            Kind.REPLACE,
            Member.parse(name + "=" + at, 0, witness || (isKnown && !last.has("host"))),
            last,
            agents,
            own);
    if (!isKnown) {
      err()
          .println(
              "warning: the last status of %s is not known. If it had tags, add them to its file%s."
                  .formatted(
                      name, own.store().isEmpty() ? "; if it was a witness, use --witness" : ""));
    }
    var lacksCertificate =
        own.cluster().tls().isPresent() && written.folder().certificate().isEmpty();
    if (lacksCertificate && !former.wantsRotation()) {
      err()
          .println(
              "warning: the old host's certificate stays valid, because the new host may reuse it."
                  + " To revoke it now, repeat this command with --rotate-passwords. "
                  + FormerHost.remedy(name, "Or, when the new host runs with a new key, run"));
    } else {
      former.lockOutReplaced(
          name,
          written.folder().certificate(),
          new CertificateClient(agents, out(), err()),
          consent);
      written.updatePasswords(RotatedSettings.load(own, it -> err().println("warning: " + it)));
      if (lacksCertificate) {
        out()
            .println("The new host needs a certificate that is issued from now on, for a new key.");
      }
    }
  }
}
