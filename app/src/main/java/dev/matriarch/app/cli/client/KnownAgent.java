package dev.matriarch.app.cli.client;

import dev.matriarch.config.pem.ClientTls;
import dev.matriarch.config.pem.PemContext;
import dev.matriarch.config.section.EtcdSection;
import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.config.yaml.YamlValue;
import dev.matriarch.config.yaml.YamlValue.Mapping;
import dev.matriarch.config.yaml.YamlValue.Scalar;
import dev.matriarch.persistence.store.EtcdStore;
import dev.matriarch.persistence.store.StoreException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;

/**
 * What an agent's configuration tells the commands. It need not be one with which an agent can run.
 */
record KnownAgent(ConfigurationSource source, Section root) {

  /**
   * Reads it.
   *
   * @throws CliFailure when it cannot be read
   */
  static KnownAgent read(ConfigurationSource source) {
    var findings = new Findings();
    return source
        .read(findings)
        .map(it -> new KnownAgent(source, new Section("", it, findings)))
        .orElseThrow(() ->
            new CliFailure("could not read %s: %s".formatted(source, text(findings.problems()))));
  }

  boolean hasAddress() {
    return own().isPresent();
  }

  private Optional<String> own() {
    return text("restapi.connect_address").or(() -> text("restapi.listen"));
  }

  /**
   * Its own, and the hosts of the other members with the same port; none if it only names etcd.
   *
   * @throws CliFailure when it tells none
   */
  List<URI> addresses() {
    if (own().isEmpty() && EtcdSection.rules(root)) {
      return List.of();
    }
    var own =
        own()
            .orElseThrow(() ->
                new CliFailure(
                    source + ": restapi.connect_address is missing. Use --url instead."));
    var scheme = text("restapi.certfile").isEmpty() ? "http" : "https";
    var first = Connection.address(scheme + "://" + own);
    var found = new LinkedHashSet<>(List.of(first));
    if (root.at("cluster.members").orElse(null) instanceof Mapping(var members, _)) {
      for (var member : members.values()) {
        text(member)
            .map(it -> Connection.address(it).getHost())
            .ifPresent(host ->
                found.add(
                    Connection.address("%s://%s:%d".formatted(scheme, host, first.getPort()))));
      }
    }
    return List.copyOf(found);
  }

  /**
   * The agents that have a key in etcd; none if the file names no etcd, or that does not answer.
   */
  List<URI> registered() {
    var etcd =
        text("scope")
            .filter(_ -> EtcdSection.rules(root))
            .flatMap(scope -> EtcdSection.read(root, Optional.of(scope)));
    if (etcd.isEmpty()) {
      return List.of();
    }
    try (var store = new EtcdStore(etcd.get())) {
      return store.read().members().values().stream()
          .map(it -> it.status().apiUrl())
          .filter(it -> !it.isEmpty())
          .map(Connection::address)
          .toList();
    } catch (StoreException e) {
      if (own().isEmpty()) {
        throw new CliFailure("could not read the members from etcd: " + e.getMessage());
      }
      return List.of();
    }
  }

  /** What an agent wants to see before it changes something. */
  Optional<String> authorization() {
    return login("ctl.authentication").or(() -> login("restapi.authentication"));
  }

  private Optional<String> login(String path) {
    var pair =
        "%s:%s".formatted(text(path + ".username").orElse(""), text(path + ".password").orElse(""));
    return root.at(path)
        .filter(Mapping.class::isInstance)
        .map(_ ->
            "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(StandardCharsets.UTF_8)));
  }

  /**
   * The certificates that it names for the commands, in {@code ctl}; the authority may also be that
   * of {@code restapi}. Absent: those that Java trusts count, and none is shown.
   *
   * @throws CliFailure when a file cannot be used
   */
  Optional<SSLContext> tls(boolean insecureByHand) {
    var configured = ClientTls.of(root);
    return Optional.of(insecureByHand ? configured.withoutVerification() : configured)
        .filter(it -> !it.equals(ClientTls.DEFAULT))
        .map(it -> usable(it.read()));
  }

  /** Without any configuration. */
  static SSLContext anyCertificate() {
    return usable(ClientTls.DEFAULT.withoutVerification().read());
  }

  private static SSLContext usable(PemContext.Reading reading) {
    return switch (reading) {
      case PemContext.Usable(var context) -> context;
      case PemContext.Unusable(var problems) -> throw new CliFailure(text(problems));
    };
  }

  private Optional<String> text(String path) {
    return root.textAt(path).filter(it -> !it.isEmpty());
  }

  private static Optional<String> text(YamlValue value) {
    return value instanceof Scalar(_, var text, _)
        ? Optional.of(text).filter(it -> !it.isEmpty())
        : Optional.empty();
  }

  private static String text(List<Problem> problems) {
    return problems.stream().map(Problem::format).collect(Collectors.joining("\n"));
  }
}
