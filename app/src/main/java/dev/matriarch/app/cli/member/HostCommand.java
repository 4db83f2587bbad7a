package dev.matriarch.app.cli.member;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CertificateClient;
import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.member.JoiningFolder;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.ClusterSettings;
import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.protocol.certificate.Revocation;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A command that writes files for a member's host. It runs on the host of another member. */
abstract class HostCommand extends ChangeCommand {
  @Mixin final Consent consent = new Consent();

  @Option(
      names = "--dir",
      paramLabel = "DIRECTORY",
      description =
          "The directory that \"matriarch init\" created, with the CA and the clients' folder"
              + " (default: ./CLUSTER).")
  private Optional<Path> directory = Optional.empty();

  @Option(
      names = "--no-certificate",
      description = "Issue no certificate, because you have your own CA.")
  private boolean withoutCertificate;

  abstract void run(AgentClient agents, AgentSettings own);

  @Override
  public final Integer call() {
    var own =
        switch (SettingsLoader.load(source())) {
          case SettingsResult.Loaded(var settings, _) -> settings;
          case SettingsResult.Invalid(var problems, _) ->
              throw new CliFailure(
                  "could not use %s. Run this command as root on the host of a member.\n%s"
                      .formatted(
                          source(),
                          problems.stream()
                              .map(Problem::format)
                              .collect(Collectors.joining("\n"))));
        };
    try (var agents = agents()) {
      var _ = TargetCluster.cluster(agents, List.of(own.scope()));
      if (own.store().isPresent() && !MemberChange.usesEtcd(agents)) {
        throw new CliFailure(
            "%s names etcd, but the leader runs Patroni or has left etcd. Switch over to a Matriarch member, or after leave-etcd replace etcd3 with cluster.members."
                .formatted(source()));
      }
      run(agents, own);
    }
    return 0;
  }

  final ConfigurationSource source() {
    return TargetCluster.agentFile(connection, spec);
  }

  /** This member's TLS files, if the other member gets a certificate. */
  final Optional<ClusterSettings.Tls> tls(AgentSettings own) {
    return own.cluster().tls().filter(_ -> !withoutCertificate);
  }

  final Path directory(AgentSettings own) {
    return directory.orElse(Path.of(own.scope()));
  }

  final JoiningFolder folder(Member member, AgentClient agents, AgentSettings own) {
    var folder = new JoiningFolder(directory(own), member);
    tls(own)
        .ifPresent(it -> {
          var dynamic =
              DynamicSettingsReader.read(TargetCluster.settings(agents, List.of())).settings();
          folder.addCertificate(
              it, own.virtualIps().isEmpty() ? dynamic.routing().virtualIps() : own.virtualIps());
        });
    return folder;
  }

  /** The address of a member's agent on this host. A known member keeps its port. */
  static Endpoint address(Member member, AgentSettings own) {
    var known =
        own.cluster()
            .members()
            .getOrDefault(new NodeId(member.name()), own.cluster().connectAddress());
    return new Endpoint(member.host(), known.port());
  }

  private void warnIfRevoked(String member, CertificateClient cluster) {
    cluster.list().revocations().stream()
        .filter(it -> !it.operator() && it.name().equals(member))
        .mapToLong(Revocation::issuedBefore)
        .max()
        .ifPresent(it ->
            err()
                .println(
                    "warning: certificates of %s issued before %s were revoked. The host needs a later one, with a new key."
                        .formatted(member, Instant.ofEpochSecond(it))));
  }

  /** Changes the cluster first, so that a refusal leaves the files alone. */
  final void apply(MemberChange change, HbaUpdate hba, JoiningFolder folder, AgentSettings own) {
    hba.announce(out());
    if (folder.exists()) {
      consent.require(
          "This replaces the files of %s in %s. Continue?"
              .formatted(change.member(), folder.path()),
          "Aborting, nothing was changed",
          out());
    }
    change.apply();
    hba.run(change.agents(), err());
    var cluster = new CertificateClient(change.agents(), out(), err());
    if (own.cluster().tls().isPresent()) {
      folder
          .certificate()
          .ifPresentOrElse(cluster::admit, () -> warnIfRevoked(change.member(), cluster));
    }
    try {
      folder.write();
    } catch (CliFailure e) {
      throw new CliFailure(
          e.getMessage() + ". The cluster was changed; correct the cause and repeat the command.");
    }
  }
}
