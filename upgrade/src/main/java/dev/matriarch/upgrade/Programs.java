package dev.matriarch.upgrade;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.SessionSettings;
import dev.matriarch.postgres.file.SecretFile;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.replacement.StepFailure;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** Runs the programs of one PostgreSQL version as the owner of the data. All calls block. */
record Programs(PostgresHost host, PostgresInstallation.Tools tools) {
  static Programs of(PostgresHost host, int major) {
    return switch (host.resources().tools().find(Optional.of(major))) {
      case PostgresInstallation.Search.Found(var tools) -> new Programs(host, tools);
      case PostgresInstallation.Search.Missing(var reason) -> throw new StepFailure(reason);
    };
  }

  int major() {
    return tools.binaries().version().major();
  }

  String path(String program) {
    return tools.binaries().program(program);
  }

  /**
   * The agent's environment must not lead a program to another server. The program's sessions get
   * options that this version and all later ones accept.
   */
  PgCommand command(Path directory, List<String> argv) {
    var full = new ArrayList<>(List.of("env", "--chdir=" + directory));
    System.getenv().keySet().stream()
        .filter(it -> it.startsWith("PG"))
        .forEach(it -> full.add("--unset=" + it));
    var session = SessionSettings.forSuperusersProgram(tools.binaries().version().traits());
    full.add("PGOPTIONS=" + SessionSettings.options(session));
    full.addAll(argv);
    return new PgCommand(tools.user().switchTo(), full, tools.user().environment());
  }

  /** Returns the output. */
  String run(Path directory, String program, List<String> arguments) {
    return run(directory, program, List.of(), arguments);
  }

  private String run(
      Path directory, String program, List<String> variables, List<String> arguments) {
    var argv =
        Stream.of(variables, List.of(path(program)), arguments).flatMap(List::stream).toList();
    var result = command(directory, argv).run(PostgresHost.LOCAL_WORK);
    return switch (PgCommand.of(Optional.empty(), List.of(program)).outcome(result)) {
      case Outcome.Done(var output) -> output;
      case Outcome.Failed(var reason) -> throw new StepFailure(reason);
    };
  }

  /** Runs a client of this member's server, which logs in as the agent does. */
  void runClient(String program, List<String> arguments) throws IOException, SQLException {
    var superuser = host.settings().superuser();
    var address =
        ServerFacts.query(host, "SELECT coalesce(host(inet_server_addr()), '')").stream()
            .filter(it -> !it.isEmpty())
            .findFirst();
    var port = ServerFacts.query(host, "SHOW port").getFirst();
    var socket =
        ServerFacts.query(host, "SHOW unix_socket_directories")
            .getFirst()
            .split(",", -1)[0]
            .strip();
    try (var passwords =
        SecretFile.passFile(
            host.agentDir(),
            new Endpoint("*", Integer.parseInt(port)),
            superuser,
            tools.user().switchTo())) {
      var variables =
          new ArrayList<>(
              List.of(
                  "PGHOST="
                      + address.orElseGet(
                          () -> host.dataDir().resolve(socket).normalize().toString()),
                  "PGPORT=" + port,
                  "PGUSER=" + superuser.username(),
                  "PGPASSFILE=" + passwords.path()));
      for (var name : List.of("sslcert", "sslkey")) {
        Optional.ofNullable(superuser.tls().get(name))
            .ifPresent(it -> variables.add("PG%s=%s".formatted(name.toUpperCase(Locale.ROOT), it)));
      }
      var _ = run(Path.of("/"), program, variables, arguments);
    }
  }

  ControlData control(Path directory) {
    return switch (ControlData.read(tools.binaries(), tools.user(), directory)) {
      case ControlData.Reading.Read(var control) -> control;
      case ControlData.Reading.Unreadable(var reason) -> throw new StepFailure(reason);
    };
  }
}
