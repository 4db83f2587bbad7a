package dev.matriarch.app.configuration;

import dev.matriarch.actors.certificate.CertificateStore;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.tls.AgentTls;
import dev.matriarch.app.tls.Credentials;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.SettingsWarnings;
import dev.matriarch.config.pem.PemContext;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.ClusterSettings;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.config.source.MemberListFile;
import dev.matriarch.config.takeover.Takeover;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.persistence.etcd.client.EtcdTls;
import dev.matriarch.persistence.file.StateFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/** The result of reading an agent's configuration and the certificates that it names. */
public sealed interface AgentFile {
  /**
   * A valid configuration.
   *
   * @param tls TLS between the agents
   * @param rest TLS for the REST API
   * @param warnings sentences for the operator
   */
  record Usable(
      AgentSettings settings,
      Optional<AgentTls> tls,
      Optional<SSLContext> rest,
      List<String> warnings)
      implements AgentFile {}

  /** A configuration with errors that prevent the agent from starting. */
  record Refused(List<Problem> problems, List<String> warnings) implements AgentFile {}

  static AgentFile read(ConfigurationSource source) {
    return switch (SettingsLoader.load(source)) {
      case SettingsResult.Invalid(var problems, var warnings) -> new Refused(problems, warnings);
      case SettingsResult.Loaded(var settings, var warnings) ->
          withCertificates(settings, warnings);
    };
  }

  /**
   * The settings in a file, for a command.
   *
   * @throws CliFailure with the problems if the file is not valid
   */
  static AgentSettings settingsIn(ConfigurationSource source) {
    return switch (read(source)) {
      case Usable usable -> usable.settings();
      case Refused(var problems, _) ->
          throw new CliFailure(String.join("\n", problems.stream().map(Problem::format).toList()));
    };
  }

  private static AgentFile withCertificates(AgentSettings settings, List<String> warnings) {
    var problems = new ArrayList<Problem>();
    var all = new ArrayList<>(SettingsWarnings.of(settings));
    all.addAll(warnings);
    var tls =
        settings
            .cluster()
            .tls()
            .flatMap(files ->
                switch (Credentials.read(withMembers(files, settings))) {
                  case Credentials.Unusable(var found) -> {
                    problems.addAll(found);
                    yield Optional.empty();
                  }
                  case Credentials.Usable(var credentials) -> {
                    var store = new CertificateStore(settings.cluster().dataDir());
                    var opened =
                        new AgentTls(() -> withMembers(files, settings), credentials, store);
                    opened.credentials().warning().ifPresent(all::add);
                    yield Optional.of(opened);
                  }
                });
    var rest =
        settings
            .restApi()
            .tls()
            .flatMap(files ->
                switch (rest(files)) {
                  case PemContext.Unusable(var found) -> {
                    problems.addAll(found);
                    yield Optional.empty();
                  }
                  case PemContext.Usable(var context) -> Optional.of(context);
                });
    settings
        .store()
        .map(EtcdTls::read)
        .ifPresent(it -> {
          if (it instanceof PemContext.Unusable(var found)) {
            problems.addAll(found);
          }
        });
    all.addAll(MemberTls.of(settings).warnings());
    return problems.isEmpty()
        ? new Usable(settings, tls, rest, List.copyOf(all))
        : new Refused(List.copyOf(problems), List.copyOf(all));
  }

  private static ClusterSettings.Tls withMembers(
      ClusterSettings.Tls files, AgentSettings settings) {
    return files.admitting(
        new MemberListFile(settings.cluster().dataDir(), settings.scope())
            .read()
            .addresses()
            .values());
  }

  private static PemContext.Reading rest(RestApiSettings.Tls files) {
    return PemContext.read(
        Optional.of(MemberTls.own(files)),
        files.caFile().map(it -> new PemContext.Named("restapi.cafile", it)));
  }

  static Path voterFile(AgentSettings settings) {
    return settings.cluster().dataDir().resolve("voter.json");
  }

  /**
   * Applies the dynamic configuration that Patroni left on disk, unless this member has joined a
   * cluster.
   */
  static Takeover takeover(AgentSettings settings) {
    return StateFile.knowsCluster(voterFile(settings), settings.scope(), settings.name())
        ? new Takeover.Begin(settings, List.of())
        : Takeover.of(settings);
  }
}
