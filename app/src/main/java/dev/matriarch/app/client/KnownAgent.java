package dev.matriarch.app.client;

import dev.matriarch.config.password.RotationFile;
import dev.matriarch.config.section.EtcdSection;
import dev.matriarch.config.settings.EtcdSettings;
import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.config.source.MemberListFile;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.PasswordKeys;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.config.yaml.YamlValue;
import dev.matriarch.config.yaml.YamlValue.Mapping;
import dev.matriarch.config.yaml.YamlValue.Scalar;
import dev.matriarch.persistence.etcd.EtcdCallException;
import dev.matriarch.persistence.etcd.EtcdStore;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.password.Account;
import dev.matriarch.protocol.password.Rotation;
import dev.matriarch.protocol.record.MemberList;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The addresses and credentials that commands take from a configuration. It need not be complete
 * enough to run an agent.
 */
record KnownAgent(ConfigurationSource source, Section root) {

  /**
   * Reads the configuration.
   *
   * @throws CliFailure if that fails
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
   * This member's REST address, then the other members' hosts with the same port; empty if only
   * etcd is configured.
   *
   * @throws CliFailure if the configuration has neither a REST address nor etcd
   */
  List<URI> addresses() {
    if (own().isEmpty() && EtcdSection.isInUse(root)) {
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
    memberAddresses()
        .forEach(it ->
            found.add(
                Connection.address(
                    "%s://%s:%d"
                        .formatted(scheme, Connection.address(it).getHost(), first.getPort()))));
    return List.copyOf(found);
  }

  /** The agent addresses in the file, and in the member list that this host's agent has saved. */
  List<String> memberAddresses() {
    var list =
        agentDir()
            .flatMap(dir -> text("scope").map(it -> new MemberListFile(dir, it).read()))
            .orElse(MemberList.NONE);
    var all = new ArrayList<>(list.addresses().values().stream().map(Endpoint::format).toList());
    if (root.at("cluster.members").orElse(null) instanceof Mapping(var members, _)) {
      members.forEach((name, address) ->
          text(address)
              .filter(_ -> name.isBlank() || !list.former().containsKey(new NodeId(name)))
              .ifPresent(all::add));
    }
    return all;
  }

  /**
   * The agents that have a key in etcd; none if the file names no etcd, or that does not answer.
   */
  List<URI> registered() {
    var etcd = etcd();
    if (etcd.isEmpty()) {
      return List.of();
    }
    try (var store = new EtcdStore(etcd.get())) {
      return store.read().members().values().stream()
          .map(it -> it.status().apiUrl())
          .filter(it -> !it.isEmpty())
          .map(Connection::address)
          .toList();
    } catch (EtcdCallException e) {
      if (own().isEmpty()) {
        throw new CliFailure("could not read the members from etcd: " + e.getMessage());
      }
      return List.of();
    }
  }

  Optional<EtcdSettings> etcd() {
    return text("scope")
        .filter(_ -> EtcdSection.isInUse(root))
        .flatMap(scope -> EtcdSection.read(root, Optional.of(scope)))
        .map(it -> it.withFiles(this::located));
  }

  /**
   * An operator's folder has relative paths, and a member's names files that are not installed yet.
   */
  Path located(Path path) {
    if (path.isAbsolute() && Files.exists(path)) {
      return path;
    }
    return source
        .path()
        .map(it -> it.resolveSibling(path.isAbsolute() ? path.getFileName() : path))
        .filter(it -> Files.exists(it))
        .orElse(path);
  }

  /** The Authorization header, from the credentials in {@code ctl} or else {@code restapi}. */
  Optional<String> authorization() {
    return login("ctl.authentication").or(() -> login("restapi.authentication"));
  }

  private Optional<String> login(String path) {
    var pair = "%s:%s".formatted(text(path + ".username").orElse(""), rotated(password(path)));
    return root.at(path)
        .filter(Mapping.class::isInstance)
        .map(_ ->
            "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(StandardCharsets.UTF_8)));
  }

  /** On a member's host, the password that a rotation has put in place of the configured one. */
  private String rotated(String configured) {
    var agentDir = agentDir();
    try {
      return agentDir.isEmpty()
          ? configured
          : RotationFile.in(agentDir.get())
              .read()
              .replacing(Account.RESTAPI, configured)
              .map(Rotation::inEffect)
              .orElse(configured);
    } catch (IOException _) {
      return configured; // commands that only read need no password
    }
  }

  Optional<Path> agentDir() {
    try {
      return text("cluster.data_dir")
          .or(() -> text("postgresql.data_dir").map(it -> it.replaceFirst("/*$", ".matriarch")))
          .map(Path::of);
    } catch (InvalidPathException _) {
      return Optional.empty();
    }
  }

  private String password(String path) {
    if (text(path + "." + PasswordKeys.FILE).isPresent()
        && root.at(path).orElseThrow() instanceof Mapping login) {
      var findings = new Findings();
      return PasswordKeys.read(new Section(path, login, findings))
          .orElseThrow(() -> new CliFailure(text(findings.problems())));
    }
    return text(path + ".password").orElse("");
  }

  Optional<String> text(String path) {
    return root.textAt(path).filter(it -> !it.isEmpty());
  }

  static Optional<String> text(YamlValue value) {
    return value instanceof Scalar(_, var text, _)
        ? Optional.of(text).filter(it -> !it.isEmpty())
        : Optional.empty();
  }

  static String text(List<Problem> problems) {
    return problems.stream().map(Problem::format).collect(Collectors.joining("\n"));
  }
}
