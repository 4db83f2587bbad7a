package dev.matriarch.app.setup;

import dev.matriarch.app.cli.client.CliFailure;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.protocol.model.Endpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.yaml.snakeyaml.Yaml;

/**
 * The configuration of a new cluster: the shipped examples with other names, addresses and
 * passwords. Their comments and all other values stay.
 */
final class NewCluster {
  private static final String EXAMPLE_NETWORK = "10.0.0.0/24";

  private static final String EXAMPLE_DATA_DIR = "/var/lib/postgresql/matriarch";

  private final String name;
  private final List<Member> members;
  private final List<String> clients;
  private final String superuserPassword = password();
  private final Credentials lookup = new Credentials("pgbouncer_lookup", Optional.of(password()));
  private final List<String> example;

  /**
   * @param clients addresses as {@code pg_hba.conf} has them
   */
  NewCluster(String name, List<Member> members, List<String> clients, ClusterOptions options) {
    this.name = name;
    this.members = members;
    this.clients = clients;
    example =
        shipped("conf/matriarch.yml")
            .replace(
                EXAMPLE_DATA_DIR, options.dataDir().map(Path::toString).orElse(EXAMPLE_DATA_DIR))
            .replaceFirst(
                "(username: postgres\\s+password:) change-me", "$1 " + scalar(superuserPassword))
            .lines()
            .dropWhile(it -> it.startsWith("#"))
            .map(it -> it.replace("change-me", scalar(password())))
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
    return "*:*:*:postgres:%s\n".formatted(superuserPassword);
  }

  String configuration(Member own) {
    return example.stream()
        .takeWhile(it -> !own.isWitness() || !it.equals("postgresql:"))
        .flatMap(it -> adapted(it, own))
        .collect(
            Collectors.joining(
                "\n", "# Written by \"matriarch init\". This file contains passwords.\n", "\n"));
  }

  private Stream<String> adapted(String line, Member own) {
    if (line.startsWith("    - ")) {
      return hba(line, own);
    }
    var key = line.substring(0, line.indexOf(':') + 1);
    return switch (key.strip()) {
      case "scope:" -> Stream.of("scope: " + scalar(name));
      case "name:" -> Stream.of("name: " + scalar(own.name()));
      case "listen:" ->
          Stream.of(key + " " + scalar(anyAddress(own, port(line)) + ":" + port(line)));
      case "connect_address:" -> Stream.of(key + " " + scalar(own.at(port(line))));
      case "node1:" ->
          members.stream()
              .map(it -> "    %s: %s".formatted(scalar(it.name()), scalar(it.at(port(line)))));
      case "rewind:" ->
          Stream.of(
              "    pgbouncer:",
              "      username: " + lookup.username(),
              "      password: " + scalar(lookup.password().orElseThrow()),
              line);
      case "node2:", "node3:" -> Stream.empty();
      default -> Stream.of(line);
    };
  }

  private static int port(String line) {
    return Integer.parseInt(line.substring(line.lastIndexOf(':') + 1));
  }

  /** A host name may resolve to IPv6, which PostgreSQL does not include in 0.0.0.0. */
  private static String anyAddress(Member own, int port) {
    if (own.isIpv6()) {
      return "[::]";
    }
    return own.address().isEmpty() && port == 5432 ? "*" : "0.0.0.0";
  }

  private Stream<String> hba(String line, Member own) {
    if (line.contains("127.0.0.1/32") && (own.isIpv6() || own.address().isEmpty())) {
      return Stream.of(line, line.replace("127.0.0.1/32", "::1/128"));
    }
    var addresses =
        line.contains(" all all ") ? clients.stream() : withPostgres().map(NewCluster::hbaAddress);
    return addresses.map(it -> line.replace(EXAMPLE_NETWORK, it)).distinct();
  }

  /** PostgreSQL matches a host name only if the reverse lookup returns exactly that name. */
  static String hbaAddress(Member member) {
    return member.address().isEmpty() ? "all" : member.host() + (member.isIpv6() ? "/128" : "/32");
  }

  String haproxy(boolean withPgBouncer) {
    var servers =
        withPostgres()
            .map(it ->
                new HaproxyConfiguration.Server(
                    it.name(),
                    new Endpoint(it.host(), 5432),
                    new Endpoint(it.host(), 8008),
                    false));
    return new HaproxyConfiguration(servers.toList())
        .text(Optional.of(6432).filter(_ -> withPgBouncer));
  }

  Stream<Member> withPostgres() {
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
          "could not read the example %s (%s). Install Matriarch again.".formatted(path, e));
    }
  }
}
