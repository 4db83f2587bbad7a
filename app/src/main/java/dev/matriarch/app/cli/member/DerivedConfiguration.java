package dev.matriarch.app.cli.member;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.host.HostLayout;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.source.PrintedConfiguration;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.config.yaml.PasswordKeys;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.config.yaml.YamlText;
import dev.matriarch.config.yaml.YamlValue.Mapping;
import dev.matriarch.config.yaml.YamlValue.Scalar;
import dev.matriarch.protocol.model.Endpoint;
import java.io.File;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Collectors;

/**
 * The configuration of a joining host: this member's, with another identity and the passwords in
 * effect.
 */
final class DerivedConfiguration {
  private final boolean isWitness;
  private YamlText file;

  /**
   * @param document from which {@code own} was read
   * @param members all, including the joining one
   */
  DerivedConfiguration(
      Mapping document, AgentSettings own, Member member, SortedMap<String, Endpoint> members) {
    file = new YamlText(PrintedConfiguration.withSecrets(document));
    isWitness = member.isWitness();
    set("name", member.name());
    remove("postgresql.name");
    var addresses = new LinkedHashMap<String, String>();
    members.forEach((name, address) -> addresses.put(name, address.format()));
    setOrRemove("cluster.members", Optional.of(addresses).filter(_ -> own.store().isEmpty()));
    set("cluster.data_dir", own.cluster().dataDir().toString());
    own.cluster()
        .tls()
        .map(it -> it.admitting(members.values()).names())
        .filter(it -> !it.isEmpty())
        .ifPresent(it -> set("cluster.tls.names", it));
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
      List.of("postgresql", "pgbouncer", "virtual_ip", "watchdog").forEach(this::remove);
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
        set("postgresql.data_dir", HostLayout.ofThisHost().dataDirectory());
      }
    }
    remove("bootstrap.system_identifier");
    remove("bootstrap.from_backup");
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
    if (file.at("ctl.authentication.username") instanceof Scalar(_, var user, _)
        && rest.authentication().filter(it -> it.username().equals(user)).isPresent()) {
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
    set(section + ".listen", hosts + ":" + port);
    set(section + ".connect_address", address.format());
  }

  private void setPassword(String section, Optional<String> password) {
    password.ifPresent(it -> {
      remove(section + "." + PasswordKeys.FILE);
      set(section + ".password", it);
    });
  }

  /**
   * Until its agent has run, the commands on the new host learn only from here that TLS is
   * required.
   */
  void setRestApiTls(boolean isRequired) {
    setOrRemove("bootstrap.dcs.security.restapi_tls", Optional.of(true).filter(_ -> isRequired));
  }

  /** Replaces this member's site and tags, which do not apply to another member. */
  void setPlacement(Optional<String> site, JsonNode tags) {
    setOrRemove("site", site);
    setOrRemove("tags", Optional.of(tags).filter(JsonNode::isObject).map(PlainJson::toMap));
  }

  /**
   * The files of this host that the configuration names, other than those that the agent writes.
   */
  List<String> namedFiles() {
    return file.without("postgresql.pgpass").values().stream()
        .map(YamlText.Value::text)
        .filter(it -> it.startsWith("/") && new File(it).isFile())
        .distinct()
        .sorted()
        .toList();
  }

  void replaceValues(Map<String, String> replacements) {
    file =
        file.rewriting(it ->
            Optional.ofNullable(replacements.get(it.text()))
                .map(YamlText::written)
                .orElse(it.written()));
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
    return "# Written by \"matriarch member\". This file contains passwords.\n" + file.text();
  }

  private void set(String path, Object value) {
    file = file.with(path, value);
  }

  private void remove(String path) {
    file = file.without(path);
  }

  private void setOrRemove(String path, Optional<?> value) {
    value.ifPresentOrElse(it -> set(path, it), () -> remove(path));
  }
}
