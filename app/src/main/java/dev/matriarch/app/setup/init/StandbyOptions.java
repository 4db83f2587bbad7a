package dev.matriarch.app.setup.init;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.cluster.DataOrigin;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.password.Account;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** The options of {@code init --standby-of}. */
final class StandbyOptions {
  private static final String USUAL_FILE = "/etc/matriarch/matriarch.yml";

  @Option(
      names = "--standby-of",
      arity = "1..*",
      paramLabel = "HOST[:PORT]",
      description = "Create a standby cluster, which replicates the cluster with these servers.")
  private List<String> servers = new ArrayList<>();

  @Option(
      names = "--source-config",
      paramLabel = "FILE",
      description =
          "With --standby-of: the configuration of a member of that cluster, or only its"
              + " postgresql.authentication (default: "
              + USUAL_FILE
              + ").")
  private Optional<Path> file = Optional.empty();

  Optional<DataOrigin> origin(String scope, List<Member> members, CommandLine.ParseResult typed) {
    if (servers.isEmpty()) {
      if (file.isPresent()) {
        throw new CliFailure("--source-config requires --standby-of.");
      }
      return Optional.empty();
    }
    for (var other :
        List.of("--adopt", "--dsn", "--from-backup", "--to", "--stanza", "--timeline")) {
      if (typed.hasMatchedOption(other)) {
        throw new CliFailure("--standby-of cannot be combined with %s.".formatted(other));
      }
    }
    var source =
        Stream.of(String.join(",", servers).split(",", -1))
            .map(it -> server(it.strip(), members))
            .toList();
    return Optional.of(new StandbyOrigin(source, roles(scope), members));
  }

  private static Endpoint server(String text, List<Member> members) {
    Endpoint server;
    try {
      var given =
          text.matches("([^:]*|\\[.*]):[^:]*") ? Endpoint.parse(text) : new Endpoint(text, 5432);
      server = new Endpoint(Member.parse("source=" + given.host(), 0, false).host(), given.port());
    } catch (IllegalArgumentException | CliFailure _) {
      throw new CliFailure(
          "--standby-of: \"%s\" is not an address that the members can reach. Use the form 10.0.0.1,10.0.0.2:5433."
              .formatted(text));
    }
    if (server.port() == 5432 && members.stream().anyMatch(it -> it.host().equals(server.host()))) {
      throw new CliFailure(
          "--standby-of: %s is a member of the new cluster. List the servers of the source."
              .formatted(text));
    }
    return server;
  }

  private Map<Account, Credentials> roles(String scope) {
    var path = file.orElse(Path.of(USUAL_FILE));
    if (file.filter(Files::notExists).isPresent()) {
      throw new CliFailure("--source-config: %s does not exist.".formatted(path));
    }
    if (!Files.isReadable(path)) {
      throw new CliFailure(
          "could not read the source's roles from %s. Run this as root on a member of the source, or specify --source-config."
              .formatted(path));
    }
    var findings = new Findings();
    var roles = SettingsLoader.rolesOfSource(path, scope, findings);
    // The TLS options are not copied, so their files need not exist on this host.
    var problems =
        findings.problems().stream()
            .filter(it -> !it.path().matches(".*\\.ssl(cert|key)"))
            .toList();
    if (!problems.isEmpty()) {
      throw new CliFailure(
          problems.stream()
              .map(it -> it.format())
              .collect(Collectors.joining("\n", "could not use %s:\n".formatted(path), "")));
    }
    if (Optional.ofNullable(roles.get(Account.REPLICATION))
        .flatMap(Credentials::password)
        .isEmpty()) {
      throw new CliFailure(
          "%s has no postgresql.authentication.replication.password. Specify a file with the roles and their passwords as --source-config."
              .formatted(path));
    }
    return roles;
  }
}
