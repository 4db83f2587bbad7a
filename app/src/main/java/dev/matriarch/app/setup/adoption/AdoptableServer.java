package dev.matriarch.app.setup.adoption;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.generate.RunningServer;
import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.postgres.file.PidFile;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A primary on this host that an agent can take over. */
public record AdoptableServer(ServerLogin login, RunningServer running, String systemIdentifier) {
  /**
   * @throws CliFailure if it cannot be adopted
   */
  static AdoptableServer of(ServerLogin login) {
    require(
        login.major() >= ServerTraits.OLDEST,
        "it is older than PostgreSQL %d. Upgrade it first.".formatted(ServerTraits.OLDEST));
    require(
        login.value("SELECT pg_is_in_recovery()").equals("f"),
        "it is a standby. Run this on the host of its primary.");
    var errors =
        login.column(
            "SELECT concat('line ', line_number, ': ', error) FROM pg_hba_file_rules WHERE error !~"
                + " 'SSL is disabled'");
    require(
        errors.isEmpty(),
        "pg_hba.conf is not valid (%s). Correct it.".formatted(String.join("; ", errors)));
    // After such an error, the view marks no entry as applied.
    errors =
        login.column(
            """
            SELECT concat(sourcefile, ', line ', sourceline, ': ', error) FROM pg_file_settings f
            WHERE error IS NOT NULL AND NOT EXISTS (SELECT FROM pg_file_settings WHERE applied)
            """);
    require(
        errors.isEmpty(),
        "its configuration is not valid (%s). Correct it.".formatted(String.join("; ", errors)));
    var running = RunningServer.read(login, login.user(), login.password());
    var pidFile = running.dataDir().resolve(PidFile.NAME);
    require(
        HostPlan.textOf(pidFile).equals(login.value("SELECT pg_read_file('postmaster.pid')")),
        "its data directory %s is not on this host. Run this as root on the server's host."
            .formatted(running.dataDir()));
    return new AdoptableServer(
        login,
        running,
        Long.toUnsignedString(
            Long.parseLong(login.value("SELECT system_identifier FROM pg_control_system()"))));
  }

  public static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new CliFailure(
          "could not adopt the server: %s Nothing was changed.".formatted(otherwise));
    }
  }

  /**
   * Changes with the data, and with anything that is carried over.
   *
   * @param replaced the parameters that are not
   */
  int checksum(List<String> replaced) {
    var parameters = new TreeMap<>(running.parameters());
    replaced.forEach(parameters::remove);
    return List.of(systemIdentifier, running.dataDir(), parameters, running.hba())
        .toString()
        .hashCode();
  }

  /** Those of these parameters that take a restart to get their values. */
  List<String> needingRestart(Map<String, String> wanted) {
    return login
        .rows("SELECT name, current_setting(name) FROM pg_settings WHERE context = 'postmaster'")
        .stream()
        .filter(it -> !wanted.getOrDefault(it.getFirst(), it.getLast()).equals(it.getLast()))
        .map(List::getFirst)
        .toList();
  }
}
