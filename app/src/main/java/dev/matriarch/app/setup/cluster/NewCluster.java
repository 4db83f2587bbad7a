package dev.matriarch.app.setup.cluster;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.MemberReview;
import dev.matriarch.config.dynamic.MergePatch;
import dev.matriarch.config.dynamic.SynchronousKeys;
import dev.matriarch.config.file.FileFailure;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.sync.FailureTolerance;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.Yaml;

/**
 * The configuration of a new cluster: the shipped examples with other names, addresses and
 * passwords. Their comments and all other values stay.
 */
public final class NewCluster {
  private static final String HBA_LINE = "    - ";
  private static final String EXAMPLE_NETWORK = "10.0.0.0/24";

  private static final String EXAMPLE_DATA_DIR = "/var/lib/postgresql/matriarch";

  private final String name;
  private final List<Member> members;
  private final List<String> clients;
  private final String superuserPassword = password();
  private final Credentials lookup = new Credentials("pgbouncer_lookup", Optional.of(password()));
  private final List<String> example;
  private final ClusterOptions options;
  private final DataOrigin origin;
  private final Map<String, Object> dynamic;

  /**
   * @param clients addresses as {@code pg_hba.conf} has them
   */
  public NewCluster(
      String name,
      List<Member> members,
      List<String> clients,
      ClusterOptions options,
      DataOrigin origin) {
    this.name = name;
    this.members = members;
    this.clients = clients;
    this.options = options;
    this.origin = origin;
    example =
        shipped("conf/matriarch.yml")
            .replace(EXAMPLE_DATA_DIR, options.dataDir().toString())
            .replaceFirst(
                "username: postgres(\\s+password:) change-me",
                "username: %s$1 %s"
                    .formatted(
                        Matcher.quoteReplacement(scalar(origin.superuser())),
                        scalar(superuserPassword)))
            .lines()
            .dropWhile(it -> it.startsWith("#"))
            .map(it -> it.replace("change-me", scalar(password())))
            .toList();
    Map<String, Map<String, Map<String, Object>>> defaults =
        new Yaml().load(String.join("\n", example));
    var merged = defaults.getOrDefault("bootstrap", Map.of()).getOrDefault("dcs", Map.of());
    var witnesses = Math.toIntExact(members.stream().filter(Member::isWitness).count());
    var nodeCount = new FailureTolerance(members.size(), witnesses).nodeCount();
    for (var layer :
        List.<Map<String, ?>>of(
            Map.of("postgresql", Map.of("pg_hba", defaultHba())),
            Map.of("prewarm", true),
            Map.of(SynchronousKeys.STRICT, SynchronousKeys.strictFor(members.size() - witnesses)),
            nodeCount > 1 ? Map.of("synchronous_node_count", nodeCount) : Map.of(),
            origin.dynamic(defaultHba()),
            options.isStrict() ? Map.of(SynchronousKeys.STRICT, true) : Map.of(),
            options.dynamic(name, members))) {
      merged = MergePatch.apply(merged, layer);
    }
    dynamic = merged;
    MemberReview.of(Map.of(), dynamic)
        .unusablePools(members.size() - witnesses, false)
        .ifPresent(it -> {
          throw new CliFailure("--pool: " + it);
        });
  }

  public DataOrigin origin() {
    return origin;
  }

  /** The first dynamic configuration. */
  public DynamicSettings settings() {
    return DynamicSettingsReader.read(dynamic).settings();
  }

  /** The default lines of {@code pg_hba}, with other names for the agents' roles. */
  public static List<String> withRoles(List<String> hba, String replication, String rewind) {
    return hba.stream()
        .map(it ->
            it.contains(" replicator ")
                ? it.replace(" replicator ", " " + replication + " ")
                : it.replace(" rewinder ", " " + rewind + " "))
        .toList();
  }

  private static String password() {
    var random = new byte[16];
    new SecureRandom().nextBytes(random);
    return HexFormat.of().formatHex(random);
  }

  /** Configured even without PgBouncer, so that adding it later needs no edit. */
  Credentials lookup() {
    return lookup;
  }

  /** The superuser's login for psql. */
  String pgpass() {
    return "*:*:*:%s:%s\n".formatted(origin.superuser(), superuserPassword);
  }

  String configuration(Member own) {
    var text =
        example.stream()
            .takeWhile(it -> !own.isWitness() || !it.equals("postgresql:"))
            .flatMap(it -> adapted(it, own))
            .collect(Collectors.joining("\n"));
    for (var local : List.of(origin.local(own), options.local(own, members, origin))) {
      if (!local.isEmpty()) {
        Map<String, Object> keys = new Yaml().load(text);
        text = block(MergePatch.apply(keys, local), 0).collect(Collectors.joining("\n"));
      }
    }
    return "# Written by \"matriarch init\". This file contains passwords.\n" + text + "\n";
  }

  private Stream<String> adapted(String line, Member own) {
    if (line.startsWith(HBA_LINE)) {
      return Stream.empty();
    }
    var key = line.substring(0, line.indexOf(':') + 1);
    return switch (key.strip()) {
      case "scope:" -> Stream.of("scope: " + scalar(name));
      case "name:" -> Stream.of("name: " + scalar(own.name()));
      case "listen:" ->
          Stream.of(key + " " + scalar(anyAddress(own, port(line)) + ":" + port(line)));
      case "connect_address:" -> Stream.of(key + " " + scalar(own.at(port(line))));
      case "cluster:" ->
          usesEtcd()
              ? Stream.concat(
                  block(Map.of("etcd3", options.etcd().section()), 0), Stream.of("", line))
              : Stream.of(line);
      case "members:" -> Stream.of(line).filter(_ -> !usesEtcd());
      case "node1:" ->
          members.stream()
              .filter(_ -> !usesEtcd())
              .map(it -> "    %s: %s".formatted(scalar(it.name()), scalar(it.at(port(line)))));
      case "rewind:" ->
          Stream.of(
              "    pgbouncer:",
              "      username: " + lookup.username(),
              "      password: " + scalar(lookup.password().orElseThrow()),
              line);
      case "synchronous_mode:", "synchronous_mode_strict:" ->
          dynamicKeys(it -> key.strip().equals(it + ":"));
      case "maximum_lag_on_failover:" ->
          dynamicKeys(it -> !it.matches("synchronous_mode(_strict)?"));
      case "postgresql:", "use_pg_rewind:" -> Stream.of(line).filter(it -> !it.startsWith(" "));
      case "pg_hba:" ->
          block(options.withTls() ? Map.of("parameters", tlsParameters()) : Map.of(), 2);
      case "node2:", "node3:" -> Stream.empty();
      default -> Stream.of(line);
    };
  }

  private boolean usesEtcd() {
    return options.etcd().isGiven();
  }

  private Stream<String> dynamicKeys(Predicate<String> chosen) {
    var keys = new LinkedHashMap<>(dynamic);
    keys.keySet().removeIf(chosen.negate());
    return block(keys, 4);
  }

  private static int port(String line) {
    return Integer.parseInt(line.substring(line.lastIndexOf(':') + 1));
  }

  /** A host name may resolve to IPv6, which PostgreSQL does not include in 0.0.0.0. */
  private String anyAddress(Member own, int port) {
    if (port == 5432
        && options.virtualIps().stream().anyMatch(it -> it.contains(":") != own.isIpv6())) {
      return "*";
    }
    if (own.isIpv6()) {
      return "[::]";
    }
    return own.address().isEmpty() && port == 5432 ? "*" : "0.0.0.0";
  }

  private static Stream<String> block(Map<String, ?> keys, int indent) {
    var style = new DumperOptions();
    style.setDefaultFlowStyle(DumperOptions.FlowStyle.BLOCK);
    style.setSplitLines(false);
    return keys.isEmpty() ? Stream.empty() : new Yaml(style).dump(keys).indent(indent).lines();
  }

  /** PostgreSQL's parameters for {@code --tls}; empty without it. */
  Map<String, String> tlsParameters() {
    return options.withTls()
        ? new TreeMap<>(
            Map.of(
                "ssl",
                "on",
                "ssl_cert_file",
                "/etc/matriarch/" + MemberFolder.CERTIFICATE,
                "ssl_key_file",
                "/etc/matriarch/" + MemberFolder.KEY))
        : Map.of();
  }

  /**
   * The example's lines. They go into the dynamic configuration, which a member's own would hide.
   */
  private List<String> defaultHba() {
    return example.stream()
        .filter(it -> it.startsWith(HBA_LINE))
        .flatMap(it -> hbaLines(it.substring(HBA_LINE.length())))
        .distinct()
        .toList();
  }

  private Stream<String> hbaLines(String line) {
    if (!line.contains(EXAMPLE_NETWORK)) {
      var mayUseIpv6 = withPostgres().anyMatch(it -> !anyAddress(it, 5432).equals("0.0.0.0"));
      return mayUseIpv6
          ? Stream.of(line, line.replace("127.0.0.1/32", "::1/128"))
          : Stream.of(line);
    }
    // The replication role needs a database connection to synchronize logical slots.
    var rule =
        line.replace(" replication ", " replication,postgres ")
            .replaceFirst("^host", options.withTls() ? "hostssl" : "host");
    var addresses =
        line.contains(" all all ") ? clients.stream() : withPostgres().map(NewCluster::hbaAddress);
    var lines = addresses.map(it -> rule.replace(EXAMPLE_NETWORK, it));
    return line.contains(" all all ") && options.withPgBouncer()
        ? Stream.concat(
            NewPgBouncer.lookupHba(lookup.username(), withPostgres().toList(), options.withTls()),
            lines)
        : lines;
  }

  /** PostgreSQL matches a host name only if the reverse lookup returns exactly that name. */
  public static String hbaAddress(Member member) {
    return member.address().isEmpty() ? "all" : member.host() + (member.isIpv6() ? "/128" : "/32");
  }

  String haproxy(boolean withPgBouncer, HaproxyBind bind) {
    var servers =
        withPostgres()
            .map(it ->
                new HaproxyConfiguration.Server(
                    it.name(),
                    new Endpoint(it.host(), origin.port()),
                    new Endpoint(it.host(), 8008),
                    false));
    return new HaproxyConfiguration(servers.toList())
        .text(Optional.of(6432).filter(_ -> withPgBouncer), bind);
  }

  public Stream<Member> withPostgres() {
    return members.stream().filter(it -> !it.isWitness());
  }

  /** Quoted if YAML would read it as something else. */
  private static String scalar(String text) {
    return new Yaml().dump(text).strip();
  }

  static String shipped(String file) {
    var path = Path.of(System.getProperty("matriarch.home", ""), file);
    try {
      return Files.readString(path);
    } catch (IOException e) {
      throw new CliFailure(
          "could not read the example %s (%s). Install Matriarch again."
              .formatted(path, FileFailure.reason(e)));
    }
  }
}
