package dev.matriarch.app.doctor;

import static dev.matriarch.app.doctor.Check.PGBOUNCER;

import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.response.ClusterReport.Member;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.routing.pgbouncer.AuthQuery;
import dev.matriarch.routing.pgbouncer.Console;
import dev.matriarch.routing.pgbouncer.DatabasesFile;
import dev.matriarch.routing.pgbouncer.LoginFiles;
import dev.matriarch.routing.pgbouncer.OperatorFile;
import dev.matriarch.routing.pgbouncer.PgBouncerAdvice;
import dev.matriarch.routing.pgbouncer.StatementIsolation;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * Queries the console of each PgBouncer process as the agent does, and logs in as a client does.
 *
 * @param members as the cluster reports them; empty if no agent answers
 */
record PgBouncerChecks(AgentSettings settings, DynamicSettings dynamic, List<Member> members) {
  private static final Pattern VERSION = Pattern.compile("PgBouncer (\\d+)\\.(\\d+)\\.(\\d+)");

  private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(10);

  /** PgBouncer or the server refuses this client, which may be intended for a superuser. */
  private static final Pattern NOT_ADMITTED =
      Pattern.compile("authentication failed$|no such user|login rejected|pg_hba.conf");

  private static final Pattern UNKNOWN_ROLE =
      Pattern.compile("authentication failed$|no such user|login rejected");

  private static final Pattern SERVER_FULL =
      Pattern.compile("remaining connection slots|too many clients");

  List<Finding> run(PostgresSettings postgres) {
    return settings.pgBouncer().sockets().stream()
        .flatMap(it -> check(postgres, it).stream())
        .toList();
  }

  private List<Finding> check(PostgresSettings postgres, Path socket) {
    var name = "PgBouncer at " + socket;
    if (!(new PostgresInstallation(postgres).find()
        instanceof PostgresInstallation.Search.Found(var tools))) {
      return List.of(
          PGBOUNCER.unknown(name + " was not checked: psql is missing", "Install PostgreSQL."));
    }
    try (var console = new Console(Console.command(tools, socket))) {
      var findings = new ArrayList<Finding>();
      var version = version(name, console.run("SHOW VERSION").toString());
      var isExposed =
          version.status() != Finding.Status.OK && !console.setting("auth_user").isEmpty();
      findings.add(version);
      authQuery(name, AuthQuery.loaded(console), isExposed).ifPresent(findings::add);
      var target = target(name, DatabasesFile.loadedTarget(console));
      findings.add(target);
      if (target.status() == Finding.Status.OK
          && !settings.pgBouncer().databases().isEmpty()
          && members.stream().anyMatch(it -> it.leads() && it.state().equals("running"))) {
        findings.add(
            dynamic.security().pgbouncerHba() || AuthQuery.loaded(console).callsFunction()
                ? lookup(name, postgres, socket)
                : login(name, postgres, socket));
      }
      if (target.status() == Finding.Status.OK) {
        findings.addAll(new PgBouncerSecurity(name, settings, dynamic).run(console));
        sharedStatements(name, console).ifPresent(findings::add);
      }
      PgBouncerAdvice.of(console.settings())
          .forEach(it -> findings.add(PGBOUNCER.warning(name + ": " + it.finding(), it.hint())));
      return List.copyOf(findings);
    } catch (IOException e) {
      return List.of(
          members.isEmpty() && Files.notExists(included())
              ? PGBOUNCER.unknown(
                  "%s was not checked: it cannot start before the agent has created %s"
                      .formatted(name, included()),
                  HostChecks.AFTER_START)
              : PGBOUNCER.error(
                  "could not use the console of %s: %s".formatted(name, e.getMessage()),
                  "Start PgBouncer as PostgreSQL's user, and compare pgbouncer.socket with its"
                      + " unix_socket_dir and listen_port."));
    }
  }

  private Optional<Finding> sharedStatements(String name, Console console) throws IOException {
    var config = console.settings();
    var own = OperatorFile.read(config.getOrDefault("conffile", ""), LoginFiles.of(settings));
    var isolation = StatementIsolation.of(console, own, settings.pgBouncer().databases().values());
    var hint = "Add %s to its section [pgbouncer], and reload it.".formatted(isolation.text());
    if (!isolation.isIn(config)) {
      return Optional.of(
          PGBOUNCER.error(
              "a client of %s can execute another client's prepared statement".formatted(name),
              hint));
    }
    if (!own.includesLogins() && !isolation.required().isEmpty()) {
      return Optional.of(
          PGBOUNCER.warning(
              "after each start or reload of %s, a client can execute another client's prepared statement until the agent has changed its settings"
                  .formatted(name),
              hint));
    }
    return Optional.empty();
  }

  static Optional<Finding> authQuery(String name, AuthQuery query, boolean isExposed) {
    if (query.isUnsafe()) {
      return Optional.of(
          PGBOUNCER.error(
              "the auth_query of %s admits roles with an expired or no password".formatted(name),
              AuthQuery.HINT));
    }
    return Optional.of(
            PGBOUNCER.warning(
                "the auth_query of %s may return a null password, which admits anyone as that role"
                    .formatted(name),
                "Make it return only rows whose password IS NOT NULL and has not expired."))
        .filter(_ -> isExposed && !query.testsForNull());
  }

  /**
   * A role that does not exist tests the way to the primary, and leaves no privileged session in
   * the pool.
   */
  private Finding lookup(String name, PostgresSettings postgres, Path socket) {
    var task = "look passwords up in database " + database();
    var nobody =
        new PostgresSettings.Credentials(
            "matriarch doctor", Optional.of(UUID.randomUUID().toString()));
    try {
      PgConnection.to(postgres.connectAddress(), nobody)
          .in(database())
          .checkLoginThrough(socket, LOGIN_TIMEOUT);
      return PGBOUNCER.error(
          name + " admits a role that does not exist",
          "Check its auth_type, and user= in pgbouncer.databases.");
    } catch (SQLException e) {
      return UNKNOWN_ROLE.matcher(reason(e)).find()
          ? PGBOUNCER.ok("%s can %s".formatted(name, task))
          : PGBOUNCER.found(
              reason(e).contains("pg_hba.conf") ? Finding.Status.WARNING : Finding.Status.ERROR,
              "%s could not %s: %s".formatted(name, task, reason(e)),
              hint(reason(e), "that the database exists"));
    }
  }

  /** Before 1.22, PgBouncer does not pass on the server's reason. */
  private static String hint(String reason, String suspects) {
    if (SERVER_FULL.matcher(reason).find()) {
      return LoginChecks.SERVER_FULL;
    }
    return reason.contains("pg_hba.conf")
        ? "Applications may be locked out too. Let pg_hba admit this role from this host."
        : "Applications may be locked out too. Check PgBouncer's log, %s, and that max_connections is not reached."
            .formatted(suspects);
  }

  private String database() {
    var databases = settings.pgBouncer().databases();
    return databases.containsKey("*") ? PgConnection.MAINTENANCE_DATABASE : databases.firstKey();
  }

  private static String reason(SQLException e) {
    return e.getCause() instanceof SocketTimeoutException
        ? "no answer within %d s".formatted(LOGIN_TIMEOUT.toSeconds())
        : String.valueOf(e.getMessage());
  }

  private Finding login(String name, PostgresSettings postgres, Path socket) {
    if (postgres.superuser().password().isEmpty()) {
      return PGBOUNCER.note(
          "no login through %s was tried: the superuser has no password".formatted(name),
          "Test the login of an application.");
    }
    var database = database();
    var login = "log in to database %s through %s".formatted(database, name);
    try {
      PgConnection.local(postgres).in(database).checkLoginThrough(socket, LOGIN_TIMEOUT);
      return PGBOUNCER.ok("the superuser can " + login);
    } catch (SQLException e) {
      var text = "the superuser could not %s: %s".formatted(login, reason(e));
      return PGBOUNCER.found(
          NOT_ADMITTED.matcher(text).find() ? Finding.Status.WARNING : Finding.Status.ERROR,
          text,
          hint(reason(e), "the passwords in its auth_file, its auth_query"));
    }
  }

  static Finding version(String name, String answer) {
    var found = VERSION.matcher(answer);
    var hint = "Install PgBouncer 1.26.2 or later.";
    if (!found.find()) {
      return PGBOUNCER.unknown(name + " did not report its version", hint);
    }
    var text = "%s has version %s".formatted(name, found.group().replace("PgBouncer ", ""));
    var release = Integer.parseInt(found.group(1)) * 1000 + Integer.parseInt(found.group(2));
    if (release < 1018) {
      return PGBOUNCER.error(text + ", which is not supported", hint);
    }
    if (release < 1021) {
      return PGBOUNCER.warning(
          text
              + ", which has published authentication bypasses, and cannot keep named prepared"
              + " statements",
          hint
              + " Until then, turn those statements off in the driver, as the strings of"
              + " `matriarch dsn` do.");
    }
    var patch = Integer.parseInt(found.group(3));
    if (release == 1025 && patch <= 2) {
      return PGBOUNCER.warning(text + ", in which SCRAM logins can fail after a switchover", hint);
    }
    return release < 1026 || (release == 1026 && patch < 2)
        ? PGBOUNCER.warning(
            text + ", which has published authentication bypasses",
            "Install PgBouncer 1.26.2 or later, unless your package has its security fixes.")
        : PGBOUNCER.ok(text);
  }

  private Finding target(String name, Optional<Endpoint> target) {
    var leader = members.stream().filter(it -> it.leads() && it.postgres().isPresent()).findFirst();
    if (leader.filter(it -> it.isStandbyLeader()).isPresent()) {
      return PGBOUNCER.note(
          name + " is not used while this is a standby cluster",
          "Connect to the members directly until the cluster is promoted.");
    }
    if (leader.isEmpty()) {
      return PGBOUNCER.unknown(
          "the target of %s was not checked: no primary is known".formatted(name),
          "Run `matriarch doctor` again when the cluster has a primary.");
    }
    var primary = leader.get().postgres().orElseThrow();
    if (target.isEmpty()) {
      return PGBOUNCER.error(
          "%s has not loaded %s".formatted(name, included()),
          "Run `matriarch install` as root. For a configuration of your own, add \"%%include %s\" at its end, and reload it."
              .formatted(included()));
    }
    return target.get().equals(primary)
        ? PGBOUNCER.ok("%s routes to the primary, %s".formatted(name, primary))
        : PGBOUNCER.error(
            "%s routes to %s, but the primary is %s".formatted(name, target.get(), primary),
            "Check that the agent is running, and PgBouncer's log for a failed reload. Remove any"
                + " entry \"matriarch\" from your own [databases].");
  }

  private Path included() {
    return DatabasesFile.of(settings).path();
  }
}
