package dev.matriarch.app.setup.adoption;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.generate.Dsn;
import dev.matriarch.app.setup.cluster.ClusterOptions;
import dev.matriarch.app.setup.cluster.DataOrigin;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.host.HostAddresses;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** The options of {@code init --adopt}. */
public final class AdoptOptions {
  @Option(
      names = "--adopt",
      description =
          "Build the cluster from the PostgreSQL server that is running on this host, with its"
              + " data and settings.")
  private boolean adopt;

  @Option(
      names = "--dsn",
      paramLabel = "DSN",
      description =
          "With --adopt: a superuser's connection string (default: postgres, on the only server's"
              + " socket).")
  private Optional<String> dsn = Optional.empty();

  public boolean isGiven() {
    return adopt;
  }

  public Optional<DataOrigin> origin(
      List<Member> members, ClusterOptions options, CommandLine.ParseResult typed) {
    if (!adopt) {
      if (dsn.isPresent()) {
        throw new CliFailure("--dsn requires --adopt.");
      }
      return Optional.empty();
    }
    for (var other : List.of("--compose", "--from-backup")) {
      if (typed.hasMatchedOption(other)) {
        throw new CliFailure("--adopt cannot be combined with %s.".formatted(other));
      }
    }
    if (!typed.hasMatchedOption("--secure") && !typed.hasMatchedOption("--no-secure")) {
      throw new CliFailure(
          "--adopt requires a choice, because the server already has clients. With --secure, those"
              + " on other hosts must use TLS, and get a new server certificate. With --no-secure,"
              + " they connect as before, and backups are not encrypted.");
    }
    var here =
        members.stream().filter(it -> !it.isWitness() && HostAddresses.include(it.host())).toList();
    AdoptableServer.require(
        here.size() == 1,
        "exactly one member with PostgreSQL must have an address of this host. Run this on the"
            + " server's host, and list it as a member.");
    var login = ServerLogin.of(Dsn.of(dsn.orElse(""), System.getenv()), Optional.empty());
    return Optional.of(new Adoption(AdoptableServer.of(login), here.getFirst(), members, options));
  }
}
