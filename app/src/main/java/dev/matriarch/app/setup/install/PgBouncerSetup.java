package dev.matriarch.app.setup.install;

import dev.matriarch.app.setup.cluster.NewPgBouncer;
import dev.matriarch.app.setup.folder.DirectoryEntries;
import dev.matriarch.app.setup.folder.PrivateFiles;
import dev.matriarch.app.setup.host.HostLayout;
import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.dynamic.RoutingKeys;
import dev.matriarch.config.file.PostgresUser;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.routing.pgbouncer.AuthQuery;
import dev.matriarch.routing.pgbouncer.DatabasesFile;
import dev.matriarch.routing.pgbouncer.LoginFiles;
import dev.matriarch.routing.pgbouncer.OperatorFile;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Configures and starts the packaged PgBouncer. In a file that already includes the agent's, only
 * the port, an unsafe {@link AuthQuery} and a missing include of the {@link LoginFiles} are
 * changed.
 */
record PgBouncerSetup(HostPlan plan, AgentSettings settings, DynamicSettings dynamic) {
  private static final String UNIT = "pgbouncer.service";
  private static final String OWN_FILE = "matriarch.ini";
  private static final String OWN_FILE_DROP_IN =
      "systemd/system/" + UNIT + ".d/matriarch-file.conf";
  private static final String DEBIANS_START =
      "ExecStart=/usr/sbin/pgbouncer /etc/pgbouncer/pgbouncer.ini";

  /** An entry in {@code [databases]}, or an included file that may have one and is no agent's. */
  private static final Pattern OWN_DATABASES =
      Pattern.compile("(?m)^\\[databases].*\n[^\\[%]|^%include(?!.*/pgbouncer(-logins)?\\.ini$)");

  /** The configuration that the service starts with. */
  static Path fileInUse(HostPlan plan) {
    var isOwn = Files.exists(plan.etc(OWN_FILE_DROP_IN));
    return plan.etc("pgbouncer/" + (isOwn ? OWN_FILE : NewPgBouncer.CONFIGURATION));
  }

  /**
   * Adds to the plan.
   *
   * @param prepared the {@code pgbouncer.ini} of the member's folder; empty if it has none
   * @param replacesMember the host is set up for another member, whose settings do not apply
   */
  void prepare(String prepared, boolean replacesMember) {
    var found = HostPlan.textOf(fileInUse(plan));
    var isSetUp = isSetUp(found);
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
    if (!isSetUp && servesOwnDatabases(found)) {
      plan.leave(
          "PgBouncer serves your own databases from %s, and their clients would fail with the cluster's configuration. See \"An existing PgBouncer\" in production/pgbouncer.md in the manual, or omit --pgbouncer from init."
              .formatted(fileInUse(plan)));
    } else if (plan.requireProgram("pgbouncer", "pgbouncer")) {
      var file = isSetUp ? fileInUse(plan) : fileToSetUp();
      var text =
          isSetUp && !replacesMember
              ? Optional.of(current)
              : beforeUpgrade().filter(_ -> !replacesMember).or(() -> firstSetUp(prepared));
      text.map(it -> with(it, "listen_port", "" + RoutingKeys.port(sockets.getFirst())))
          .ifPresent(
              it -> start(file, isSetUp ? current : HostPlan.textOf(file), it, replacesMember));
    }
  }

  private boolean servesOwnDatabases(String text) {
    var entries =
        text.lines()
            .map(String::strip)
            .filter(it -> !it.matches("([;#].*)?"))
            .collect(Collectors.joining("\n"));
    return OWN_DATABASES.matcher(entries).find()
        && (!plan.enabled(UNIT).isEmpty()
            || HostPlan.ask("systemctl", "is-active", UNIT).isPresent());
  }

  private boolean isSetUp(String text) {
    return text.lines()
        .anyMatch(it -> it.strip().matches("%include\\s+" + Pattern.quote(included().toString())));
  }

  /**
   * dpkg offers to replace a changed {@code pgbouncer.ini}, so Debian's service gets another file.
   * RPM keeps a changed file, and a service with another command line is the operator's.
   */
  private Path fileToSetUp() {
    var units = plan.etc("systemd/system");
    var starts =
        Stream.concat(
                Stream.of(plan.usr("lib/systemd/system/" + UNIT), units.resolve(UNIT)),
                DirectoryEntries.names(units.resolve(UNIT + ".d"))
                    .map(it -> units.resolve(UNIT + ".d", it)))
            .flatMap(it -> HostPlan.textOf(it).lines())
            .filter(it -> it.startsWith("ExecStart"))
            .toList();
    return starts.equals(List.of(DEBIANS_START)) ? file(OWN_FILE) : fileInUse(plan);
  }

  /** The working configuration, with the operator's edits, if dpkg has replaced it. */
  private Optional<String> beforeUpgrade() {
    return Optional.of(HostPlan.textOf(file(NewPgBouncer.CONFIGURATION + ".dpkg-old")))
        .filter(this::isSetUp)
        .map(it -> withLogins(AuthQuery.repairedIn(it)));
  }

  /** Returns the text that the file has afterward. */
  private String repairAuthQuery(String found) {
    var file = fileInUse(plan);
    var repaired = AuthQuery.repairedIn(found);
    if (!repaired.equals(found)) {
      write(file, repaired);
      plan.systemctl("try-reload-or-restart", UNIT);
      plan.reportRepair(
          "auth_query in %s no longer admits roles with an expired or no password."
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
      write(fileInUse(plan), text);
      plan.reportRepair(
          "%s now includes the agent's login settings, which replace its auth_query."
              .formatted(fileInUse(plan)));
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
      var users = file(NewPgBouncer.USERS);
      // Debian's empty file serves as it is, and dpkg never asks about an unchanged one.
      if (!isManaged || !HostPlan.textOf(users).isEmpty() || !PostgresUser.passes("-r", users)) {
        replace(users, isManaged ? NewPgBouncer.NO_USERS : NewPgBouncer.userlist(role.get()));
      }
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
  private void restartAfterCrash(boolean isSetUp) {
    var dropIn = plan.etc("systemd/system/" + UNIT + ".d/matriarch-restart.conf");
    var current = HostPlan.ask("systemctl", "show", "--value", "-p", "Restart", UNIT).orElse("no");
    if (current.equals("no") && Files.notExists(dropIn)) {
      if (isSetUp) {
        plan.reportRepair("%s now restarts after a crash, as set in %s.".formatted(UNIT, dropIn));
      } else {
        plan.announce("%s will restart after a crash, as set in %s.".formatted(UNIT, dropIn));
      }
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

  private void start(Path file, String current, String wanted, boolean replacesMember) {
    restartAfterCrash(isSetUp(current));
    create(included());
    create(LoginFiles.of(settings).settings());
    if (!wanted.equals(current)) {
      replace(file, wanted);
    }
    if (!file.equals(fileInUse(plan))) {
      var dropIn = plan.etc(OWN_FILE_DROP_IN);
      plan.announce("%s will read %s, as set in %s.".formatted(UNIT, file, dropIn));
      addToUnit("conf/pgbouncer-file.conf", dropIn);
    }
    if (!wanted.equals(current) || replacesMember || !isRunningWith(file)) {
      plan.announce(UNIT + " will be restarted, which disconnects its clients.");
      plan.systemctl("daemon-reload");
      plan.systemctl("restart", UNIT);
    }
    plan.enable(UNIT);
  }

  /** False after a run that ended between the file and the restart. */
  private boolean isRunningWith(Path file) {
    return Files.exists(settings.pgBouncer().sockets().getFirst())
        && (!file.endsWith(OWN_FILE)
            || HostPlan.ask("systemctl", "show", "--value", "-p", "MainPID", UNIT)
                .flatMap(pid -> HostPlan.ask("cat", "/proc/%s/cmdline".formatted(pid)))
                .filter(it -> it.contains(file.toString()))
                .isPresent());
  }

  private void replace(Path file, String text) {
    if (HostPlan.textOf(file).equals(text)) {
      return;
    }
    plan.announce(
        Files.exists(file)
            ? "%s will be replaced. The old file is kept with a suffix such as .~1~."
                .formatted(file)
            : file + " will be created.");
    write(file, text);
  }

  private void write(Path file, String text) {
    // Staged in root's own directory; a rename follows no link at the destination.
    var staged = plan.etc("matriarch/." + file.getFileName());
    plan.add(() -> new PrivateFiles().put(staged, text).write());
    plan.run("chown", "--no-dereference", "postgres", staged.toString());
    plan.run("mkdir", "-p", "-m", "755", plan.etc("pgbouncer").toString());
    plan.run("mv", "-T", "--backup=numbered", staged.toString(), file.toString());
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
