package dev.matriarch.app.setup.cluster;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.MemberReview;
import dev.matriarch.config.dynamic.SynchronousKeys;
import dev.matriarch.config.file.FileFailure;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.config.yaml.YamlText;
import dev.matriarch.config.yaml.YamlValue.Scalar;
import dev.matriarch.config.yaml.YamlValue.Sequence;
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
import java.util.stream.Stream;

/**
 * The configuration of a new cluster: the shipped examples with other names, addresses and
 * passwords. Their comments and all other values stay.
 */
public final class NewCluster {
  private static final String EXAMPLE_NETWORK = "10.0.0.0/24";

  private final List<Member> members;
  private final List<String> clients;
  private final String superuserPassword = password();
  private final Credentials lookup = new Credentials("pgbouncer_lookup", Optional.of(password()));
  private final YamlText example =
      new YamlText(shipped("conf/matriarch.yml").replaceFirst("(#.*\n)*", ""));
  private final ClusterOptions options;
  private final DataOrigin origin;

  /** What the files of all members have in common. */
  private final YamlText shared;

  /**
   * @param clients addresses as {@code pg_hba.conf} has them
   */
  public NewCluster(
      String name,
      List<Member> members,
      List<String> clients,
      ClusterOptions options,
      DataOrigin origin) {
    this.members = members;
    this.clients = clients;
    this.options = options;
    this.origin = origin;
    var file = withMembers(withLogins(example.with("scope", name)));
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
      file = file.merging(Map.of("bootstrap", Map.of("dcs", layer)));
    }
    file =
        file.with("postgresql.data_dir", options.dataDir().toString()).without("postgresql.pg_hba");
    shared = options.withTls() ? file.with("postgresql.parameters", tlsParameters()) : file;
    MemberReview.of(Map.of(), dynamic())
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
    return DynamicSettingsReader.read(dynamic()).settings();
  }

  private Map<String, Object> dynamic() {
    return shared.at("bootstrap.dcs").object();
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
    var file = shared.with("name", own.name());
    for (var section : List.of("restapi", "cluster", "postgresql")) {
      var port = port(section);
      file =
          file.with(section + ".listen", anyAddress(own, port) + ":" + port)
              .with(section + ".connect_address", own.at(port));
    }
    file = own.isWitness() ? file.without("postgresql") : file;
    return "# Written by \"matriarch init\". This file contains passwords.\n"
        + file.merging(origin.local(own)).merging(options.local(own, members, origin)).text();
  }

  private YamlText withLogins(YamlText file) {
    return file.rewriting(
            it -> it.text().equals("change-me") ? YamlText.written(password()) : it.written())
        .with("postgresql.authentication.superuser.username", origin.superuser())
        .with("postgresql.authentication.superuser.password", superuserPassword)
        .with("postgresql.authentication.pgbouncer.username", lookup.username())
        .with("postgresql.authentication.pgbouncer.password", lookup.password().orElseThrow());
  }

  private YamlText withMembers(YamlText file) {
    if (options.etcd().isGiven()) {
      return file.without("cluster.members").with("etcd3", options.etcd().section());
    }
    var addresses = new LinkedHashMap<String, String>();
    members.forEach(it -> addresses.put(it.name(), it.at(port("cluster"))));
    return file.with("cluster.members", addresses);
  }

  private int port(String section) {
    return Endpoint.parse(((Scalar) example.at(section + ".listen")).text()).port();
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
    return ((Sequence) example.at("postgresql.pg_hba"))
        .values().stream().flatMap(it -> hbaLines(((Scalar) it).text())).distinct().toList();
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
