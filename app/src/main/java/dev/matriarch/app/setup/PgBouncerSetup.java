package dev.matriarch.app.setup;

import dev.matriarch.actors.pgbouncer.AuthQuery;
import dev.matriarch.actors.pgbouncer.DatabasesFile;
import dev.matriarch.actors.pgbouncer.LoginFiles;
import dev.matriarch.actors.pgbouncer.OperatorFile;
import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.dynamic.RoutingKeys;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Configures and starts the packaged PgBouncer. In a file that already includes the agent's, only
 * the port, an unsafe {@link AuthQuery} and a missing include of the {@link LoginFiles} are
 * changed.
 */
record PgBouncerSetup(HostPlan plan, AgentSettings settings, DynamicSettings dynamic) {
  private static final String UNIT = "pgbouncer.service";

  /**
   * Adds to the plan.
   *
   * @param prepared the {@code pgbouncer.ini} of the member's folder; empty if it has none
   */
  void prepare(String prepared) {
    var found = HostPlan.textOf(file(NewPgBouncer.CONFIGURATION));
    var isSetUp =
        found
            .lines()
            .anyMatch(
                it -> it.strip().matches("%include\\s+" + Pattern.quote(included().toString())));
    var current = isSetUp ? includeLogins(repairAuthQuery(found)) : found;
    var sockets = settings.pgBouncer().sockets();
    if (sockets.isEmpty()) {
      if (isSetUp) {
        plan.enabled(UNIT).forEach(plan::disable);
      }
      return;
    }
    if (sockets.size() > 1
        || !sockets.getFirst().toString().matches("(/var)?/run/postgresql/[^/]+")) {
      if (!sockets.stream().allMatch(it -> Files.exists(it))) {
        plan.leave(
            "only one PgBouncer with its socket in /var/run/postgresql is set up automatically."
                + " Configure and start yours.");
      }
      return;
    }
    if (plan.requireProgram("pgbouncer", "pgbouncer")) {
      var text = isSetUp ? Optional.of(current) : firstSetUp(prepared);
      text.map(it -> with(it, "listen_port", "" + RoutingKeys.port(sockets.getFirst())))
          .ifPresent(it -> start(current, it));
    }
  }

  /** Returns the text that the file has afterward. */
  private String repairAuthQuery(String found) {
    var file = file(NewPgBouncer.CONFIGURATION);
    var repaired = AuthQuery.repairedIn(found);
    if (!repaired.equals(found)) {
      write(NewPgBouncer.CONFIGURATION, repaired);
      plan.systemctl("try-reload-or-restart", UNIT);
      plan.reportRepair(
          "repaired auth_query in %s, which admitted roles with an expired or no password."
              .formatted(file));
    }
    return repaired;
  }

  /**
   * Returns the text that the file has afterward. The agent notices the change, and reloads
   * PgBouncer.
   */
  private String includeLogins(String found) {
    var text = withLogins(found);
    if (!text.equals(found)) {
      create(LoginFiles.of(settings).settings());
      write(NewPgBouncer.CONFIGURATION, text);
      plan.reportRepair(
          "%s now includes the agent's login settings, which replace its auth_query."
              .formatted(file(NewPgBouncer.CONFIGURATION)));
    }
    return text;
  }

  private String withLogins(String text) {
    return settings
        .postgresql()
        .flatMap(PostgresSettings::lookup)
        .filter(_ -> !settings.pgBouncer().sockets().isEmpty())
        .map(it -> NewPgBouncer.withLogins(text, it.username(), LoginFiles.of(settings)))
        .orElse(text);
  }

  /** Returns the configuration, unless something is missing. */
  private Optional<String> firstSetUp(String prepared) {
    var postgres = settings.postgresql().orElseThrow();
    var hba = postgres.pgHba().isEmpty() ? dynamic.pgHba() : postgres.pgHba();
    var text =
        prepared.isEmpty()
            ? NewPgBouncer.configuration(
                EffectiveParameters.of(dynamic, postgres, settings.scope()), hba)
            : AuthQuery.repairedIn(prepared);
    var role = postgres.lookup();
    var layout = HostLayout.ofThisHost();
    var otherUser =
        HostPlan.ask("systemctl", "show", "--value", "-p", "User", UNIT)
            .filter(it -> !it.equals("postgres"));
    if (role.isEmpty()) {
      plan.leave(
          "PgBouncer has no lookup role. Set postgresql.authentication.pgbouncer on all members, or"
              + " install PgBouncer's files yourself.");
    } else if (otherUser.filter(it -> !it.equals(layout.pgBouncerUser())).isPresent()) {
      plan.leave(
          UNIT
              + " does not run as postgres. Change its user, and configure it as"
              + " production/pgbouncer.md in the manual describes.");
    } else if (NewPgBouncer.requiresTls(hba) && !text.contains("client_tls_sslmode")) {
      plan.leave(
          "pg_hba requires TLS, and PgBouncer has no certificate. Set ssl, and absolute paths in"
              + " ssl_cert_file and ssl_key_file, in postgresql.parameters.");
    } else {
      otherUser.ifPresent(_ -> runAsPostgres());
      var wanted =
          withLogins(
              with(layout.withPgBouncerLog(text), "auth_user", role.get().username())
                  .replace("/var/lib/matriarch/", settings.cluster().dataDir() + "/"));
      var isManaged =
          OperatorFile.parse(wanted.lines().toList(), LoginFiles.of(settings)).includesLogins();
      replace(
          NewPgBouncer.USERS,
          isManaged ? NewPgBouncer.NO_USERS : NewPgBouncer.userlist(role.get()));
      return Optional.of(wanted);
    }
    return Optional.empty();
  }

  /** PgBouncer must read the agent's files, and admits only its own user without a password. */
  private void runAsPostgres() {
    var dropIn = plan.etc("systemd/system/" + UNIT + ".d/matriarch.conf");
    plan.announce("%s will run as postgres, as set in %s.".formatted(UNIT, dropIn));
    addToUnit("conf/pgbouncer-user.conf", dropIn);
  }

  /** The name sorts before the operator's {@code override.conf}, which therefore wins. */
  private void restartAfterCrash() {
    var dropIn = plan.etc("systemd/system/" + UNIT + ".d/matriarch-restart.conf");
    var current = HostPlan.ask("systemctl", "show", "--value", "-p", "Restart", UNIT).orElse("no");
    if (current.equals("no") && Files.notExists(dropIn)) {
      plan.reportRepair("%s now restarts after a crash, as set in %s.".formatted(UNIT, dropIn));
      addToUnit("conf/pgbouncer-restart.conf", dropIn);
    }
  }

  private void addToUnit(String name, Path dropIn) {
    var shipped = Path.of(System.getProperty("matriarch.home", ""), name).toAbsolutePath();
    plan.run("install", "-DT", "-m", "644", shipped.toString(), dropIn.toString());
    plan.run("sync", dropIn.toString());
    plan.systemctl("daemon-reload");
  }

  /** PgBouncer does not start without a file that it includes. */
  private void create(Path included) {
    if (Files.notExists(settings.cluster().dataDir(), LinkOption.NOFOLLOW_LINKS)) {
      plan.giveToPostgres(settings.cluster().dataDir());
    }
    if (Files.notExists(included)) {
      plan.run(HostPlan.asPostgres("touch", included.toString()));
    }
  }

  private void start(String current, String wanted) {
    restartAfterCrash();
    create(included());
    create(LoginFiles.of(settings).settings());
    if (!wanted.equals(current)) {
      replace(NewPgBouncer.CONFIGURATION, wanted);
    }
    // The socket is missing after a run that failed between the file and the restart.
    if (!wanted.equals(current) || Files.notExists(settings.pgBouncer().sockets().getFirst())) {
      plan.announce(UNIT + " will be restarted, which disconnects its clients.");
      plan.systemctl("restart", UNIT);
    }
    plan.enable(UNIT);
  }

  private void replace(String name, String text) {
    var file = file(name);
    if (HostPlan.textOf(file).equals(text)) {
      return;
    }
    plan.announce(
        "%s will be replaced. The old file is kept with a suffix such as .~1~.".formatted(file));
    write(name, text);
  }

  private void write(String name, String text) {
    // Staged in root's own directory; a rename follows no link at the destination.
    var staged = plan.etc("matriarch/." + name);
    plan.add(() -> new PrivateFiles().put(staged, text).write());
    plan.run("chown", "--no-dereference", "postgres", staged.toString());
    plan.run("mkdir", "-p", "-m", "755", plan.etc("pgbouncer").toString());
    plan.run("mv", "-T", "--backup=numbered", staged.toString(), file(name).toString());
  }

  private static String with(String text, String key, String value) {
    return text.replaceFirst(
        "(?m)^(%s *= *)\\S+".formatted(key), "$1" + Matcher.quoteReplacement(value));
  }

  private Path file(String name) {
    return plan.etc("pgbouncer/" + name);
  }

  private Path included() {
    return DatabasesFile.of(settings).path();
  }
}
