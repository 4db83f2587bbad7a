package dev.matriarch.app.doctor;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.config.dynamic.EffectiveLogins;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.postgres.LibpqLogin;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.PlainHbaLines;
import dev.matriarch.postgres.connection.ServedCertificates;
import dev.matriarch.postgres.connection.TlsOptions;
import dev.matriarch.protocol.model.ShellWords;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Whether the connections to the members' PostgreSQL are encrypted and verified. */
public record ServerTlsChecks(PostgresHost host, NodeView view) {
  /**
   * Asks each agent whether it could verify the others, because hosts differ in CA files and libpq.
   */
  public static List<String> obstacles(AgentClient agents) {
    return MemberAgents.find(agents).reports().values().stream()
        .flatMap(it -> it.findings().stream())
        .filter(it -> it.check().equals(Check.VERIFICATION.text()))
        .map(it -> "%s %s. %s".formatted(it.member(), it.text(), it.hint()))
        .toList();
  }

  /** The findings about this member and, from the leader, about the cluster. */
  public List<Finding> run() {
    var findings = new ArrayList<>(unappliedOptions());
    var running =
        view.allMembers().stream()
            .flatMap(it -> view.statusIfReachable(it).stream())
            .filter(it -> it.state() == PgState.RUNNING)
            .filter(it -> it.postgres().isPresent())
            .toList();
    var withTls =
        running.stream()
            .filter(it -> !ServedCertificates.of(it.postgres().orElseThrow()).isEmpty())
            .toList();
    var failures =
        Concurrently.map(withTls, this::verification).stream().flatMap(Optional::stream).toList();
    findings.addAll(failures);
    if (view.holdsLease()) {
      var plain =
          running.stream()
              .filter(it -> !withTls.contains(it))
              .map(it -> it.node().value())
              .toList();
      if (!plain.isEmpty()) {
        findings.add(
            difference(
                "PostgreSQL offers no TLS on %s, so WAL and rows travel in clear text"
                    .formatted(String.join(", ", plain)),
                enablingTls()));
      }
      findings.add(
          verifies()
              ? Check.SECURITY.ok("standbys verify the server that they replicate from")
              : difference(
                  "standbys do not verify the server that they replicate from",
                  plain.isEmpty() && failures.isEmpty()
                      ? turningOn()
                      : "First give each member's PostgreSQL a certificate that can be verified,"
                          + " then turn on security.verify_servers."));
    }
    plainLines().ifPresent(findings::add);
    return findings;
  }

  private Optional<Finding> verification(MemberStatus member) {
    var hint =
        "Its certificate must name the host of postgresql.connect_address, and be from a CA in"
            + " cluster.tls.cafile or the role's sslrootcert.";
    return member
        .postgres()
        .filter(_ -> !member.node().equals(view.self().node()))
        .flatMap(new LibpqLogin(host)::unverifiable)
        .map(why -> "cannot verify PostgreSQL on " + member.node() + ": " + why)
        .map(it ->
            verifies()
                ? Check.VERIFICATION.error(it, hint)
                : Check.VERIFICATION.difference(view.settings().security(), it, hint))
        .map(this::own);
  }

  private String turningOn() {
    var poolers =
        view.members().values().stream().flatMap(it -> it.poolers().stream()).flatMap(List::stream);
    return poolers.allMatch(it -> it.logins().filter(its -> its.managed()).isPresent())
        ? "Run `matriarch edit-config -s security.verify_servers=true`."
        : "First let each PgBouncer use the agent's login settings, then turn on"
            + " security.verify_servers.";
  }

  private String enablingTls() {
    if (host.settings().parameters().containsKey("ssl")
        || Quantity.truth(view.settings().parameters().getOrDefault("ssl", "")).orElse(false)) {
      return "Check the parameters ssl and ssl_cert_file in those members' files, and PostgreSQL's"
          + " log.";
    }
    return host.agent()
        .cluster()
        .tls()
        .map(it ->
            "Run `matriarch edit-config -p ssl=on -p ssl_cert_file=%s -p ssl_key_file=%s`."
                .formatted(word(it.certFile()), word(it.keyFile())))
        .orElse(
            "First set up cluster.tls, or give PostgreSQL your own certificate with the parameters"
                + " ssl, ssl_cert_file and ssl_key_file.");
  }

  private static String word(Path file) {
    return ShellWords.quoted(file.toAbsolutePath().toString());
  }

  private Optional<Finding> plainLines() {
    var text = "pg_hba admits other hosts without TLS";
    var shared = view.settings().pgHba();
    if (!host.settings().pgHba().isEmpty() || shared.isEmpty()) {
      return Optional.of(
              own(
                  difference(
                      text,
                      "When all clients use TLS, change those lines to hostssl in this member's"
                          + " postgresql.pg_hba, or else its pg_hba.conf, and reload.")))
          .filter(_ -> PlainHbaLines.count(hbaFile()) > 0);
    }
    if (PlainHbaLines.count(shared) == 0) {
      return Optional.empty();
    }
    // Before that key is on, PgBouncer may connect without TLS.
    if (!verifies()) {
      return Optional.of(
          difference(
              text, "First turn on security.verify_servers, then use edit-config --hostssl."));
    }
    return Optional.of(
        difference(
            text,
            PlainHbaLines.requiringTls(shared).equals(shared)
                ? "Remove those lines from postgresql.pg_hba in the dynamic configuration."
                : "When all clients use TLS (see pg_stat_ssl), run `matriarch edit-config"
                    + " --hostssl`."));
  }

  private List<String> hbaFile() {
    try {
      return Files.readAllLines(
          ConfLocation.of(host.settings()).directory().resolve("pg_hba.conf"),
          StandardCharsets.ISO_8859_1);
    } catch (IOException _) {
      return host.settings().pgHba(); // it has no data yet
    }
  }

  private List<Finding> unappliedOptions() {
    var findings = new ArrayList<Finding>();
    var logins = EffectiveLogins.configured(host.agent());
    for (var role : List.of(logins.replication(), logins.rewind())) {
      new TlsOptions(role.tls())
          .unsupported()
          .ifPresent(it ->
              findings.add(
                  own(
                      Check.SECURITY.note(
                          "role %s: %s".formatted(role.username(), it),
                          "Protect them with security.verify_servers or the role's sslmode."))));
    }
    var unused = new TreeSet<>(host.settings().superuser().tls().keySet());
    unused.removeAll(Set.of("sslcert", "sslkey", "sslpassword"));
    if (!unused.isEmpty()) {
      findings.add(
          own(
              Check.SECURITY.note(
                  "sessions to this member's own server do not apply the superuser's "
                      + String.join(", ", unused),
                  "They do not leave the host, and must work even with an expired certificate.")));
    }
    return findings;
  }

  private boolean verifies() {
    return view.settings().security().verifyServers();
  }

  private Finding difference(String text, String hint) {
    return Check.SECURITY.difference(view.settings().security(), text, hint);
  }

  private Finding own(Finding finding) {
    return finding.about(view.self().node().value());
  }
}
