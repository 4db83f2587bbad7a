package dev.matriarch.routing.pgbouncer;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.file.SecretFile;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.os.ProcessId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Has a PgBouncer load entries of {@code [databases]}. It has nothing to listen on, so it exits
 * then.
 */
public record DatabasesTrial(PostgresHost host) {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Pattern ERROR = Pattern.compile(" ERROR (.*)");

  /**
   * A sentence for each rejected entry, by its name; none if this host does not have the program.
   */
  public SortedMap<String, String> rejected(SortedMap<String, String> databases)
      throws IOException {
    var rejected = new TreeMap<String, String>();
    if (databases.entrySet().stream().allMatch(Map.entry("*", "")::equals)) {
      return rejected;
    }
    var user = OsUser.of(host.dataDir());
    var program = program(user);
    if (error(program, user, databases).isPresent()) {
      for (var entry : databases.entrySet()) {
        error(program, user, new TreeMap<>(Map.of(entry.getKey(), entry.getValue())))
            .ifPresent(it ->
                rejected.put(
                    entry.getKey(),
                    "PgBouncer rejects pgbouncer.databases.%s: %s".formatted(entry.getKey(), it)));
      }
    }
    return rejected;
  }

  /** The options depend on the version, so the running program is preferred. */
  private static String program(OsUser user) {
    return ProcessHandle.allProcesses()
        .filter(it -> ProcessId.nameOf((int) it.pid()).equals(Optional.of("pgbouncer")))
        .map(ProcessHandle::info)
        .filter(it -> it.user().equals(Optional.of(user.name())))
        .flatMap(it -> it.command().stream())
        .filter(it -> it.endsWith("/pgbouncer"))
        .findFirst()
        .orElse("pgbouncer");
  }

  private Optional<String> error(String program, OsUser user, SortedMap<String, String> databases)
      throws IOException {
    var text =
        new DatabasesFile.Content(
                    host.settings().connectAddress(), databases, new LoginFiles.Written(""))
                .text()
            + "[pgbouncer]\nlisten_addr =\nunix_socket_dir =\n";
    try (var file = SecretFile.of(host.agentDir(), text, user.switchTo())) {
      var argv =
          List.of(
              "sh",
              "-c",
              "PATH=$PATH:/usr/sbin; exec \"$0\" \"$1\"",
              program,
              file.path().toString());
      // With this variable PgBouncer may log to the journal instead.
      var command = new PgCommand(user.switchTo(), argv, Map.of("JOURNAL_STREAM", ""));
      if (!(command.run(TIMEOUT) instanceof PgCommand.Result.Exited(_, _, var log))
          || !log.contains(" in configuration (")) {
        return Optional.empty();
      }
      // The quoted entry may have a password.
      return ERROR
          .matcher(log)
          .results()
          .findFirst()
          .map(it -> it.group(1).replaceFirst(" (\"|in configuration).*", ""));
    }
  }
}
