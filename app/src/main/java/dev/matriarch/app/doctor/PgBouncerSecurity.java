package dev.matriarch.app.doctor;

import static dev.matriarch.app.doctor.Check.SECURITY;

import dev.matriarch.config.file.FileFailure;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.conf.EffectiveHba;
import dev.matriarch.postgres.conf.PoolerHba;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.routing.pgbouncer.AuthQuery;
import dev.matriarch.routing.pgbouncer.Console;
import dev.matriarch.routing.pgbouncer.LoginFiles;
import dev.matriarch.routing.pgbouncer.LoginReview;
import dev.matriarch.routing.pgbouncer.OperatorFile;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Whether one PgBouncer process admits only the clients that PostgreSQL would admit. */
record PgBouncerSecurity(String name, AgentSettings settings, DynamicSettings dynamic) {
  /** The agent needs a few rounds to apply a change. */
  private static final Duration RELOAD_TIMEOUT = Duration.ofSeconds(4);

  List<Finding> run(Console console) throws IOException {
    var files = LoginFiles.of(settings);
    var own = OperatorFile.read(console.setting("conffile"), files);
    var postgres = settings.postgresql().orElseThrow();
    if (!own.includesLogins()) {
      return List.of(
          difference(
              "does not use the agent's login settings, so it ignores pg_hba, and its lookup role"
                  + " is not restricted or rotated",
              postgres.lookup().filter(it -> own.canBeHandedOver(it.username())).isPresent()
                  ? "Run `matriarch install` as root. Clients stay connected."
                  : "Add \"%%include %s\" at the end of its section [pgbouncer], which overrides your auth_query. PgBouncer must be started with the absolute path of its file."
                      .formatted(files.settings())));
    }
    if (postgres.lookup().isEmpty()) {
      return List.of(
          difference(
              "has no lookup role, so it may admit roles that PostgreSQL would refuse",
              "Set postgresql.authentication.pgbouncer on all members, and reload."));
    }
    // The operator may add conditions to the function's result.
    var overridable =
        new AuthQuery(own.get("auth_query")).callsFunction()
            ? List.of("auth_query")
            : List.<String>of();
    var isLoaded =
        Console.await(
            RELOAD_TIMEOUT,
            () -> {
              var written = files.written();
              return !written.text().isEmpty()
                  && overridable.containsAll(written.notLoaded(console.settings()));
            });
    if (!isLoaded) {
      return List.of(
          difference(
              "has not loaded the settings %s of %s"
                  .formatted(files.written().notLoaded(console.settings()), files.settings()),
              "Remove what overrides them after the %include line. Check that the agent is running,"
                  + " and PgBouncer's log for a failed reload."));
    }
    PoolerHba rules;
    try {
      rules = new EffectiveHba(settings, dynamic).forPgBouncer();
    } catch (IOException e) {
      return List.of(
          SECURITY.unknown(
              "the address rules of %s were not checked: %s"
                  .formatted(name, FileFailure.withFile(e)),
              "Check again when PostgreSQL is running."));
    }
    if (dynamic.security().pgbouncerHba()) {
      return rules.gaps().isEmpty()
          ? List.of(SECURITY.ok(name + " applies the rules of pg_hba"))
          : rules.gaps().stream().map(PgBouncerSecurity::gap).toList();
    }
    return List.of(
        difference(
            "admits every role, including superusers, from any address",
            LoginReview.refusedClients(console, rules, postgres)
                .map(clients ->
                    "Before you set security.pgbouncer_hba, admit these clients in pg_hba, or connect them directly to PostgreSQL, as superusers must: %s."
                        .formatted(clients))
                .orElse("Run `matriarch edit-config --force -s security.pgbouncer_hba=true`.")));
  }

  private static Finding gap(PoolerHba.Gap gap) {
    return gap.affectsPasswords()
        ? SECURITY.warning(gap.text(), "Use plain names and IP addresses in pg_hba.")
        : SECURITY.note(gap.text(), "Connect these clients directly to PostgreSQL.");
  }

  private Finding difference(String text, String hint) {
    return SECURITY.difference(dynamic.security(), name + " " + text, hint);
  }
}
