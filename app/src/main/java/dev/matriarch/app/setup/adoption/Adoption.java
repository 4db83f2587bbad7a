package dev.matriarch.app.setup.adoption;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.generate.RunningServer;
import dev.matriarch.app.setup.cluster.ClusterOptions;
import dev.matriarch.app.setup.cluster.DataOrigin;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.config.dynamic.SettingsReview;
import dev.matriarch.config.dynamic.SettingsRisks;
import dev.matriarch.config.dynamic.SynchronousKeys;
import dev.matriarch.config.file.FileFailure;
import dev.matriarch.config.settings.Subnet;
import dev.matriarch.postgres.conf.PoolerHba;
import dev.matriarch.postgres.data.Mounts;
import dev.matriarch.postgres.data.WalLocation;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.sync.Strictness;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** {@code init --adopt}: the configuration with which a cluster continues a running server. */
final class Adoption implements DataOrigin {
  private static final Map<String, String> ROLES =
      Map.of("replication", "replicator", "rewind", "rewinder", "pgbouncer", "pgbouncer_lookup");

  private final AdoptableServer server;
  private final Member source;
  private final ClusterOptions options;
  private final AdoptionChecks checks;
  private final List<String> notes = new ArrayList<>();
  private final Map<String, String> renamedRoles = new TreeMap<>();
  private final Map<String, String> parameters;
  private final List<String> replaced;
  private final List<String> md5Roles;
  private final DataNeeds needs;
  private final Optional<Path> walDir;

  Adoption(AdoptableServer server, Member source, List<Member> members, ClusterOptions options) {
    this.server = server;
    this.source = source;
    this.options = options;
    checks = new AdoptionChecks(server, source, members, options);
    checks.requireNoConflict();
    checks.requireCommitsToContinue();
    parameters = new TreeMap<>(server.running().parameters());
    dropWhatTheClusterSets();
    replaced =
        server.running().parameters().keySet().stream()
            .filter(it -> !parameters.containsKey(it))
            .toList();
    adaptParameters(members.size());
    renameRoles();
    md5Roles =
        server
            .login()
            .column("SELECT rolname FROM pg_authid WHERE rolcanlogin AND rolpassword ~ '^md5'");
    needs = DataNeeds.of(server.login(), parameters, notes::add);
    walDir = walDir();
    noteWhatIsLeft();
  }

  /** The other members get the server's layout, but with a directory that can be renamed. */
  private Optional<Path> walDir() {
    try {
      var linked = WalLocation.of(server.running().dataDir()).filter(HostPlan::postgresCanWriteTo);
      if (linked.isEmpty()
          || (linked.get().getNameCount() > 1 && Mounts.read().within(linked.get()).isEmpty())) {
        return linked;
      }
      notes.add(
          "The agent cannot rename the WAL directory %s, as reinit, restore and upgrade require. Once the cluster is running, move the WAL of %s into a subdirectory; see operation/moving-data.md in the manual."
              .formatted(linked.get(), source.name()));
      return linked.map(it -> it.resolve(WalLocation.LINK));
    } catch (IOException e) {
      throw new CliFailure("could not read the link pg_wal: " + FileFailure.withFile(e));
    }
  }

  @Override
  public boolean keepsClients() {
    return true;
  }

  @Override
  public void checkRepository(DynamicSettings settings) {
    checks.requireEmptyRepository(settings);
  }

  private void dropWhatTheClusterSets() {
    drop(
        "synchronous_standby_names|synchronized_standby_slots|recovery_min_apply_delay",
        "the agents manage replication");
    if (options.withBackups()) {
      drop(
          "archive_(mode|command|library|cleanup_command)|restore_command",
          "--backup replaces the current WAL archive, which will receive no more WAL");
    }
    if (options.withTls()) {
      parameters.remove("ssl");
      drop(
          "ssl_(cert_file|key_file|passphrase_command)",
          "each member has a certificate from the new CA");
      notes.add("Clients on other hosts will need TLS: their host lines become hostssl.");
    }
  }

  private void adaptParameters(int members) {
    // Defaults that are spelled out would override what the cluster turns on.
    List.of("wal_log_hints", "archive_mode", "ssl").forEach(it -> parameters.remove(it, "off"));
    // A clone takes two of each.
    Map.of(
            "max_wal_senders",
            "pg_stat_replication",
            "max_replication_slots",
            "pg_replication_slots")
        .forEach((name, view) -> {
          var needed =
              Integer.parseInt(server.login().value("SELECT count(*) FROM " + view)) + 2 * members;
          if (Integer.parseInt(server.login().setting(name)) < needed) {
            parameters.put(name, Integer.toString(Math.max(10, needed)));
          }
        });
    new TreeMap<>(parameters)
        .forEach((name, value) ->
            SettingsReview.mistakes(
                    Map.of(), Map.of("postgresql", Map.of("parameters", Map.of(name, value))))
                .forEach(it ->
                    drop(Pattern.quote(name), it.replace(" in the dynamic configuration", ""))));
  }

  private void drop(String names, String reason) {
    var dropped = parameters.keySet().stream().filter(it -> it.matches(names)).toList();
    dropped.forEach(parameters::remove);
    if (!dropped.isEmpty()) {
      notes.add("Not carried over: %s, because %s.".formatted(String.join(", ", dropped), reason));
    }
  }

  /**
   * The agents set the passwords of their roles, which would lock out the users of existing ones.
   */
  private void renameRoles() {
    var taken = server.login().column("SELECT rolname FROM pg_roles");
    ROLES.values().stream()
        .sorted()
        .filter(taken::contains)
        .forEach(role -> {
          var free =
              Stream.iterate(1, it -> it + 1)
                  .map(it -> "matriarch%s_%s".formatted(it == 1 ? "" : it, role))
                  .filter(it -> !taken.contains(it))
                  .findFirst()
                  .orElseThrow();
          renamedRoles.put(role, free);
          notes.add(
              "Role %s exists and stays as it is. The agents will use %s.".formatted(role, free));
        });
  }

  private void noteWhatIsLeft() {
    var login = server.login();
    note(
        "Changes that await a restart are not carried over: %s.",
        login.column(
            "SELECT DISTINCT name FROM pg_file_settings WHERE error IS NOT NULL AND name IS NOT"
                + " NULL"));
    note(
        "These replication clients do not become members, and do not follow a failover: %s. On a"
            + " member's host, install stops the packaged server.",
        login.column(
            "SELECT concat_ws(' at ', application_name, host(client_addr)) FROM"
                + " pg_stat_replication"));
    note(
        "These replication slots are on this server only, and are lost in a rewind: %s. Drop those"
            + " that fall out of use, and add the others to the setting slots.",
        login.column("SELECT slot_name FROM pg_replication_slots WHERE NOT temporary"));
    note(
        "These commands must work on every member: %s.",
        parameters.keySet().stream().filter(RunningServer.COMMANDS::contains).toList());
    if (options.withPgBouncer()) {
      note(
          "PgBouncer refuses roles with MD5 passwords: %s. Set them again with password_encryption"
              + " = scram-sha-256.",
          md5Roles);
      if (options.isSecure()) {
        noteRefusedByPgBouncer();
      }
    }
    var language = parameters.getOrDefault("lc_messages", "C");
    if (!language.matches("(C|POSIX|en_\\w+)(\\..*)?|")) {
      notes.add(
          "lc_messages stays %s, but the agents recognize damaged data only in an English log. Once the cluster is running, run: matriarch edit-config -p lc_messages=C"
              .formatted(language));
    }
    notes.addAll(SettingsRisks.trust("pg_hba.conf", server.running().hba()));
    if (!server.running().listenAddresses().equals("*")) {
      notes.add(
          "After its restart, the server will listen on all addresses instead of \"%s\"."
              .formatted(server.running().listenAddresses()));
    }
  }

  private void noteRefusedByPgBouncer() {
    // Any address shows that samehost and samenet can be evaluated.
    var interfaces = List.of(Subnet.only(InetAddress.getLoopbackAddress()));
    var hba = String.join("\n", server.running().hba());
    for (var gap : PoolerHba.of(hba, interfaces, List.of(), new TreeMap<>()).gaps()) {
      notes.add(gap.text() + ". Connect these clients to PostgreSQL, as on HAProxy's port 5000.");
    }
  }

  private void note(String form, List<String> names) {
    if (!names.isEmpty()) {
      notes.add(form.replace("%s", String.join(", ", names)));
    }
  }

  @Override
  public Map<String, ?> dynamic(List<String> hba) {
    var merged =
        new AdoptedHba(
            server.running().hba(), options.withTls(), !md5Roles.isEmpty(), renamedRoles);
    return Map.of(
        "postgresql", Map.of("parameters", parameters(false), "pg_hba", merged.lines(hba)));
  }

  /** Paths and commands stay out of the dynamic configuration, which outlives these hosts. */
  private Map<String, String> parameters(boolean ofHost) {
    var chosen = new TreeMap<>(parameters);
    chosen
        .entrySet()
        .removeIf(it ->
            ofHost
                != (RunningServer.COMMANDS.contains(it.getKey())
                    || it.getKey()
                        .matches("ssl|ssl_(cert|key)_file|archive_mode|unix_socket_directories")
                    || needs.files().contains(it.getValue())));
    return chosen;
  }

  @Override
  public Map<String, ?> local(Member member) {
    var bootstrap =
        new TreeMap<String, Object>(Map.of("system_identifier", server.systemIdentifier()));
    if (options.isStrict()) {
      // With true, the applications' commits would hang during the first clone.
      bootstrap.put("dcs", Map.of(SynchronousKeys.STRICT, Strictness.DEFAULT_TEXT));
    }
    if (member.isWitness()) {
      return Map.of("bootstrap", bootstrap);
    }
    var running = server.running();
    var roles = new TreeMap<String, Object>();
    roles.put(
        "superuser",
        Collections.<String, @Nullable String>singletonMap(
            "password", running.password().orElse(null)));
    ROLES.forEach(
        (key, role) -> roles.put(key, Map.of("username", renamedRoles.getOrDefault(role, role))));
    var section =
        new TreeMap<String, Object>(
            Map.of(
                "listen",
                "*:" + port(),
                "connect_address",
                member.at(port()),
                "authentication",
                roles,
                "parameters",
                parameters(true)));
    if (running.password().isEmpty()) {
      section.put("use_unix_socket", true);
    }
    walDir.ifPresent(it -> section.put("wal_dir", it.toString()));
    if (member.equals(source)) {
      section.put("data_dir", running.dataDir().toString());
    }
    if (!running.binDir().toString().matches("/usr(/lib/postgresql/\\d+|/pgsql-\\d+)?/bin")) {
      section.put("bin_dir", running.binDir().toString());
    }
    return Map.of("bootstrap", bootstrap, "postgresql", section);
  }

  @Override
  public Optional<Member> adopted() {
    return Optional.of(source);
  }

  @Override
  public String superuser() {
    return server.login().user();
  }

  @Override
  public boolean keepsSuperuserPassword() {
    return true;
  }

  @Override
  public int port() {
    return server.running().port();
  }

  @Override
  public Map<String, String> files(Member member) {
    return Map.of(
        AdoptionFile.NAME,
        new AdoptionFile(
                source.name(),
                source.host(),
                server.login().host(),
                server.checksum(replaced),
                replaced,
                needs)
            .text());
  }

  @Override
  public String summary() {
    var running = server.running();
    return """
    The server in %s (system identifier %s) will be %s, the first leader.
    Carried over: %d parameters, %d lines of pg_hba.conf and %d of pg_ident.conf.
    %sThe other hosts need:
    %sThe server has not been changed. Install %s last: that shows the plan, and whether a restart is needed.

    """
        .formatted(
            running.dataDir(),
            server.systemIdentifier(),
            source.name(),
            parameters.size(),
            running.hba().size(),
            running.ident().size(),
            notes.stream().map(it -> "- " + it + "\n").collect(Collectors.joining()),
            needs.text().indent(2),
            source.name());
  }
}
