package dev.matriarch.app.cli.member;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.host.HostLayout;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.dynamic.EffectiveRouting;
import dev.matriarch.config.program.ProgramRun;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.protocol.settings.BackupSettings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** What a joining host needs besides its folder. */
final class HostRequirements {
  private HostRequirements() {}

  /**
   * One line for each package, with the version in use, and for each file.
   *
   * @param files those that the configuration names, and the folder lacks
   */
  static List<String> of(AgentClient agents, AgentSettings own, Member member, List<String> files) {
    var leader =
        agents
            .cluster()
            .leader()
            .flatMap(agents::status)
            .filter(it -> it.serverVersion().isPresent())
            .orElseThrow(() ->
                new CliFailure(
                    "could not read the versions of the leader. Check `matriarch list`."));
    var lines = new ArrayList<>(List.of("matriarch " + leader.version()));
    if (!member.isWitness()) {
      var version = leader.serverVersion().orElseThrow();
      lines.add(
          "%s %d.%d, with the same extensions as on the other members"
              .formatted(
                  HostLayout.ofThisHost().serverPackage(version / 10_000),
                  version / 10_000,
                  version % 10_000));
      var dynamic =
          DynamicSettingsReader.read(TargetCluster.settings(agents, List.of())).settings();
      if (EffectiveParameters.of(dynamic, own.postgresql().orElseThrow(), own.scope())
          .getOrDefault("archive_command", "")
          .contains("pgbackrest")) {
        lines.add(
            "pgbackrest%s, with access to the repository%s"
                .formatted(
                    version("pgbackrest", "version"),
                    dynamic.backup().flatMap(BackupSettings::repository).isPresent()
                        ? ""
                        : " and this host's pgbackrest.conf"));
      }
      if (!EffectiveRouting.of(own, dynamic).pgBouncer().sockets().isEmpty()) {
        lines.add("pgbouncer" + version("pgbouncer", "--version"));
      }
    }
    files.forEach(it -> lines.add("its own " + it));
    return lines;
  }

  /** The version of a program on this host, after a space; empty if it is not known. */
  private static String version(String... command) {
    return ProgramRun.of(List.of(command), Path.of("/"))
        .flatMap(
            it -> Pattern.compile(" \\d+(\\.\\d+)+").matcher(it.output()).results().findFirst())
        .map(it -> it.group())
        .orElse("");
  }
}
