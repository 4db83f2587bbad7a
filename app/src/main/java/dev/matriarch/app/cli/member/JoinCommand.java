package dev.matriarch.app.cli.member;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.member.ClientUpdate;
import dev.matriarch.app.setup.member.JoiningFolder;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.EffectiveRouting;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.postgres.conf.PoolerAccess;
import dev.matriarch.protocol.operator.request.MemberRequest.Kind;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;

/** A command that admits an empty host, and writes its folder for {@code install}. */
abstract class JoinCommand extends HostCommand {
  @Option(names = "--witness", description = "The member votes and runs no PostgreSQL.")
  boolean witness;

  @Option(names = "--site", paramLabel = "SITE", description = "The member's site.")
  private Optional<String> site = Optional.empty();

  record Written(JoiningFolder folder, DerivedConfiguration file) {
    /**
     * The new host needs the current login to read the dynamic configuration during {@code
     * install}.
     */
    void updatePasswords(AgentSettings own) {
      file.setPasswords(own);
      folder.addConfiguration(file.text());
      folder.write();
    }
  }

  /**
   * @param last what {@code /cluster} shows of the member, for its tags and site
   */
  final Written join(
      Kind kind, Member member, JsonNode last, AgentClient agents, AgentSettings own) {
    if (member.isWitness() && own.store().isPresent()) {
      throw new CliFailure("the cluster uses etcd, where members have no votes. Omit --witness.");
    }
    if (!member.isWitness() && own.postgresql().isEmpty()) {
      throw new CliFailure(
          "%s is a witness, and has no PostgreSQL settings to pass on. Run this command on another member."
              .formatted(own.name()));
    }
    var itsSite = site.or(() -> last.optional("site").map(JsonNode::asText));
    if (itsSite.isEmpty() && own.tags().site().isPresent() && !member.isWitness()) {
      throw new CliFailure(
          "the cluster has sites. Specify the site of %s with --site.".formatted(member.name()));
    }
    var change = new MemberChange(agents, kind, member.name(), Optional.of(address(member, own)));
    var members = change.check();

    var file =
        new DerivedConfiguration(source().read(new Findings()).orElseThrow(), own, member, members);
    file.setPlacement(itsSite, last.path("tags"));
    var dynamic = DynamicSettingsReader.read(TargetCluster.settings(agents, List.of())).settings();
    file.setRestApiTls(dynamic.security().restapiTls());
    file.requireValid();
    var installed = tls(own).map(JoiningFolder::installedPaths).orElse(Map.of());
    var folder = folder(member, agents, own);
    var shared = source().path().map(folder::addSharedFiles).orElse(Map.of());
    var needs =
        HostRequirements.of(
            agents,
            own,
            member,
            file.namedFiles().stream()
                .filter(it -> !installed.containsKey(it) && !shared.containsKey(it))
                .toList());
    file.replaceValues(installed);
    file.replaceValues(shared);
    folder.addConfiguration(file.text());
    var steps =
        source()
            .path()
            .flatMap(it -> folder.addCompose(own.name().value(), it))
            .orElseGet(() -> stepsOnHost(member, folder, needs, !installed.isEmpty()));
    var clients = ClientUpdate.before(kind, member.name(), members, agents, directory(own));
    var hba = HbaUpdate.of(change, members, member.isWitness());
    var advice = NodeCountAdvice.of(agents, members.keySet(), member.name(), member.isWitness());
    apply(change, hba, folder, own);
    out()
        .print(
            """
            The cluster now expects %s at %s. Wrote %s from the configuration of %s.

            %s4. Watch the member join with "matriarch list".%s

            """
                .formatted(
                    member.name(),
                    members.get(member.name()),
                    folder.path(),
                    own.name(),
                    steps,
                    member.isWitness()
                        ? ""
                        : " It shows the progress of the clone, and the remaining time."));
    advice.ifPresent(out()::println);
    clients.run(out(), err());
    if (own.store().isEmpty() && own.cluster().written().size() == 1) {
      err()
          .println(
              ("warning: cluster.members of %s names no other member. On an empty host that file"
                   + " would start a second cluster; use `matriarch member replace` if this host is"
                   + " lost.")
                  .formatted(own.name()));
    }
    if (!member.isWitness()) {
      warnOfPooledLogins(member, hba.after(), dynamic, own);
    }
    return new Written(folder, file);
  }

  private static String stepsOnHost(
      Member member, JoiningFolder folder, List<String> needs, boolean hasCertificate) {
    var install =
        hasCertificate
            ? "matriarch install %s --start"
            : "install -g postgres -m 640 %s/* /etc/matriarch/ && matriarch install --start";
    return """
    1. The host needs:
    %s2. Copy the folder to it:
         %s
    3. There, as root:
         %s
    """
        .formatted(
            String.join("\n", needs).indent(5),
            folder.copyCommand(),
            install.formatted(member.name()));
  }

  /** The members may be admitted by their network, or by lines in their own files. */
  private void warnOfPooledLogins(
      Member member, List<String> shared, DynamicSettings dynamic, AgentSettings own) {
    var postgres = own.postgresql().orElseThrow();
    var lines = postgres.pgHba().isEmpty() ? shared : postgres.pgHba();
    var refused =
        lines.isEmpty() || EffectiveRouting.of(own, dynamic).pgBouncer().sockets().isEmpty()
            ? Optional.<String>empty()
            : new PoolerAccess(String.join("\n", lines), postgres).refusedRole(member.host());
    if (refused.isPresent()) {
      err()
          .println(
              "warning: %s. %s"
                  .formatted(
                      PoolerAccess.text(refused.get(), member.host()),
                      PoolerAccess.advice(member.host())));
    }
  }
}
