package dev.matriarch.app.cli.member;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.host.HostLayout;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.source.PrintedConfiguration;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.config.yaml.PasswordKeys;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.config.yaml.YamlDocument;
import dev.matriarch.config.yaml.YamlValue;
import dev.matriarch.config.yaml.YamlValue.Mapping;
import dev.matriarch.config.yaml.YamlValue.Nothing;
import dev.matriarch.config.yaml.YamlValue.Scalar;
import dev.matriarch.config.yaml.YamlValue.Sequence;
import dev.matriarch.protocol.model.Endpoint;
import java.io.File;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The configuration of a joining host: this member's, with another identity and the passwords in
 * effect.
 */
final class DerivedConfiguration {
  private static final YamlValue ABSENT = new Nothing(0);

  private final boolean isWitness;
  private Mapping root;

  /**
   * @param document from which {@code own} was read
   * @param members all, including the joining one
   */
  DerivedConfiguration(
      Mapping document, AgentSettings own, Member member, SortedMap<String, Endpoint> members) {
    root = document;
    isWitness = member.isWitness();
    set("name", scalar(member.name()));
    set("postgresql.name", ABSENT);
    var entries = new LinkedHashMap<String, YamlValue>();
    members.forEach((name, address) -> entries.put(name, scalar(address.format())));
    set("cluster.members", own.store().isPresent() ? ABSENT : new Mapping(entries, 0));
    set("cluster.data_dir", scalar(own.cluster().dataDir().toString()));
    own.cluster()
        .tls()
        .map(it -> it.admitting(members.values()).names())
        .filter(it -> !it.isEmpty())
        .ifPresent(it ->
            set(
                "cluster.tls.names",
                new Sequence(it.stream().map(DerivedConfiguration::scalar).toList(), 0)));
    var agent = Objects.requireNonNull(members.get(member.name()));
    setAddress("cluster", List.of(own.cluster().listen().host()), agent.port(), agent);
    var rest = own.restApi();
    setAddress(
        "restapi",
        List.of(rest.listen().host()),
        rest.listen().port(),
        new Endpoint(member.host(), rest.connectAddress().port()));
    setPasswords(own);
    if (isWitness) {
      List.of("postgresql", "pgbouncer", "virtual_ip", "watchdog").forEach(it -> set(it, ABSENT));
    } else {
      setPostgres(own.postgresql().orElseThrow(), member.host());
      // On a new host, the packages create a cluster of their own where an adopted server has its
      // data.
      if (own.bootstrap().systemIdentifier().isPresent()
          && own.postgresql()
              .orElseThrow()
              .dataDir()
              .toString()
              .matches("/var/lib/(postgresql/\\d+/main|pgsql/(\\d+/)?data)")) {
        set("postgresql.data_dir", scalar(HostLayout.ofThisHost().dataDirectory()));
      }
    }
    set("bootstrap.system_identifier", ABSENT);
    set("bootstrap.from_backup", ABSENT);
  }

  private void setPostgres(PostgresSettings own, String host) {
    setAddress(
        "postgresql",
        List.of(own.listenAddresses().split("\\s*,\\s*", -1)),
        own.port(),
        new Endpoint(host, own.connectAddress().port()));
  }

  /** Takes the passwords that are in effect on this member. */
  void setPasswords(AgentSettings own) {
    var rest = own.restApi();
    setPassword(
        "restapi.authentication", rest.authentication().map(RestApiSettings.Login::password));
    // A rotation also replaces the password in ctl, for the same user.
    var written = new Section("", root, new Findings());
    if (written
        .textAt("ctl.authentication.username")
        .equals(rest.authentication().map(RestApiSettings.Login::username))) {
      setPassword("ctl.authentication", rest.authentication().map(RestApiSettings.Login::password));
    }
    own.postgresql().filter(_ -> !isWitness).ifPresent(this::setRolePasswords);
  }

  private void setRolePasswords(PostgresSettings own) {
    setPassword("postgresql.authentication.superuser", own.superuser().password());
    setPassword("postgresql.authentication.replication", own.replication().password());
    own.lookup().ifPresent(it -> setPassword("postgresql.authentication.pgbouncer", it.password()));
    own.rewind().ifPresent(it -> setPassword("postgresql.authentication.rewind", it.password()));
  }

  private void setAddress(String section, List<String> listening, int port, Endpoint address) {
    var hosts =
        listening.stream()
            .map(it ->
                ListenAddress.isWildcard(it) || ListenAddress.isLoopback(it) ? it : address.host())
            .map(it -> new Endpoint(it, port).urlHost())
            .distinct()
            .collect(Collectors.joining(","));
    set(section + ".listen", scalar(hosts + ":" + port));
    set(section + ".connect_address", scalar(address.format()));
  }

  private void setPassword(String section, Optional<String> password) {
    password.ifPresent(it -> {
      set(section + "." + PasswordKeys.FILE, ABSENT);
      set(section + ".password", scalar(it));
    });
  }

  /**
   * Until its agent has run, the commands on the new host learn only from here that TLS is
   * required.
   */
  void setRestApiTls(boolean isRequired) {
    set("bootstrap.dcs.security.restapi_tls", isRequired ? new Scalar(true, "true", 0) : ABSENT);
  }

  /** Replaces this member's site and tags, which do not apply to another member. */
  void setPlacement(Optional<String> site, JsonNode tags) {
    set("site", site.map(DerivedConfiguration::scalar).orElse(ABSENT));
    set(
        "tags",
        tags.isObject()
            ? YamlDocument.parse(tags.toString(), new Findings()).orElseThrow()
            : ABSENT);
  }

  /**
   * The files of this host that the configuration names, other than those that the agent writes.
   */
  List<String> namedFiles() {
    var files = new TreeSet<String>();
    var _ =
        mapped(
            with(root, List.of("postgresql", "pgpass"), ABSENT),
            it -> {
              if (it.text().startsWith("/") && new File(it.text()).isFile()) {
                files.add(it.text());
              }
              return it;
            });
    return List.copyOf(files);
  }

  void replaceValues(Map<String, String> replacements) {
    root =
        (Mapping)
            mapped(
                root,
                it ->
                    Optional.ofNullable(replacements.get(it.text()))
                        .map(DerivedConfiguration::scalar)
                        .orElse(it));
  }

  /**
   * @throws CliFailure if an agent with this host's files would reject the configuration
   */
  void requireValid() {
    if (SettingsLoader.parse(text()) instanceof SettingsResult.Invalid(var problems, _)) {
      throw new CliFailure(
          "the member's configuration would not be valid; nothing was changed.\n"
              + problems.stream().map(Problem::format).collect(Collectors.joining("\n")));
    }
  }

  String text() {
    return "# Written by \"matriarch member\". This file contains passwords.\n"
        + PrintedConfiguration.withSecrets(root);
  }

  private void set(String path, YamlValue value) {
    root = with(root, List.of(path.split("\\.", -1)), value);
  }

  private static Mapping with(Mapping mapping, List<String> path, YamlValue value) {
    var entries = new LinkedHashMap<>(mapping.entries());
    var key = path.getFirst();
    var rest = path.subList(1, path.size());
    if (!rest.isEmpty() && entries.get(key) instanceof Mapping inner) {
      entries.put(key, with(inner, rest, value));
    } else if (value instanceof Nothing) {
      entries.remove(key);
    } else {
      entries.put(key, rest.isEmpty() ? value : with(new Mapping(Map.of(), 0), rest, value));
    }
    return new Mapping(entries, 0);
  }

  private static YamlValue mapped(YamlValue value, Function<Scalar, YamlValue> change) {
    return switch (value) {
      case Scalar scalar -> change.apply(scalar);
      case Mapping(var entries, _) -> {
        var changed = new LinkedHashMap<>(entries);
        changed.replaceAll((_, it) -> mapped(it, change));
        yield new Mapping(changed, 0);
      }
      case Sequence _, Nothing _ -> value;
    };
  }

  private static YamlValue scalar(String text) {
    return new Scalar(text, text, 0);
  }
}
