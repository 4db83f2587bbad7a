package dev.matriarch.app.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.matriarch.app.cli.restart.ChosenMembers.Role;
import dev.matriarch.app.cli.sql.ClusterCa;
import dev.matriarch.app.cli.sql.OneServer;
import dev.matriarch.app.cli.sql.SqlLogin;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ClusterName;
import dev.matriarch.app.client.Connection;
import dev.matriarch.app.client.Dialect;
import dev.matriarch.app.client.Prompt;
import dev.matriarch.app.client.SafeOutput;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.table.OutputFormat;
import dev.matriarch.app.table.Table;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.postgres.connection.TlsOptions;
import dev.matriarch.postgres.os.NativeFunction;
import dev.matriarch.protocol.response.ClusterReport;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code query}: SQL on the PostgreSQL of a member. Its {@code -c} is the SQL, as in Patroni. */
@Command(
    name = "query",
    description = "Run an SQL query on a member and print the result.",
    mixinStandardHelpOptions = true)
public final class QueryCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();

  @Mixin private final Watch watch = new Watch();
  @Mixin private final OneServer server = new OneServer();
  @Mixin private final ClusterName clusterName = new ClusterName();

  @Option(
      names = "--config-file",
      paramLabel = "FILE",
      description = "An agent's configuration file (or -c before the command name).")
  private Optional<Path> configuration = Optional.empty();

  @Option(
      names = "--url",
      paramLabel = "URL",
      description = "The REST API URL of an agent, such as http://10.0.0.1:8008; may be repeated.")
  private List<String> urls = new ArrayList<>();

  @Option(
      names = {"-c", "--command"},
      paramLabel = "SQL",
      description = "The SQL to run.")
  private Optional<String> command = Optional.empty();

  @Option(
      names = {"-f", "--file"},
      paramLabel = "FILE",
      description = "Read the SQL from FILE.")
  private Optional<Path> file = Optional.empty();

  @Option(
      names = {"-U", "--username"},
      paramLabel = "USER",
      description = "The database user (default: PGUSER, or the operating system user).")
  private Optional<String> user = Optional.empty();

  @Option(
      names = {"-d", "--dbname"},
      paramLabel = "DATABASE",
      description = "The database (default: PGDATABASE, or the user name).")
  private Optional<String> database = Optional.empty();

  @Option(
      names = "--password",
      description = "Prompt for the password instead of using PGPASSWORD or ~/.pgpass.")
  private boolean asksPassword;

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description = "Output format: ${COMPLETION-CANDIDATES}.")
  private OutputFormat format = OutputFormat.TSV;

  @Option(
      names = "--delimiter",
      paramLabel = "TEXT",
      description = "The column delimiter for TSV output (default: tab).")
  private String delimiter = "\t";

  @Override
  public Integer call() throws InterruptedException {
    if (command.isPresent() == file.isPresent()) {
      throw new CliFailure("specify either -c SQL or -f FILE");
    }
    var sql = command.orElseGet(() -> file.map(QueryCommand::read).orElseThrow());
    var out = output();
    var login = SqlLogin.of(user, database, password(), System.getenv());
    try (var agents = TargetCluster.agents(new Connection(configuration, urls), spec)) {
      watch.print(out, false, () -> rows(agents, login, sql));
    }
    return 0;
  }

  /** A file or a pipe gets the data as it is. */
  private PrintWriter output() {
    var out = spec.commandLine().getOut();
    return isOutputTerminal() ? out : SafeOutput.unfiltered(out);
  }

  /** Java has no console if only the input is redirected. */
  private static boolean isOutputTerminal() {
    return NativeFunction.named("isatty").call(1) == 1;
  }

  /** Prompts on standard error, to keep the prompt out of the query result. */
  private Optional<String> password() {
    return asksPassword
        ? Optional.of(new Prompt(spec.commandLine().getErr()).secret("Password: "))
        : Optional.empty();
  }

  private String rows(AgentClient agents, SqlLogin login, String sql) {
    var cluster = TargetCluster.cluster(agents, clusterName.scopes());
    if (!Dialect.of(spec).isPatroni()) {
      return run(cluster, Role.ANY, login, sql).map(this::text).orElse("");
    }
    server.requireOneOption();
    try {
      return run(cluster, Role.LEADER, login, sql)
          .map(it -> text(it.withEveryCell(this::asPython)))
          .orElse("");
    } catch (CliFailure failure) {
      spec.commandLine().getErr().println(failure.getMessage());
      return errorRow(failure);
    }
  }

  private Optional<Table> run(ClusterReport cluster, Role otherwise, SqlLogin login, String sql) {
    var role =
        switch (server.role(otherwise)) {
          case ANY -> "any";
          case LEADER, PRIMARY -> "primary";
          case REPLICA, STANDBY, STANDBY_LEADER -> "secondary";
        };
    var tls =
        cluster.verifiesServers()
            ? Optional.of(
                SqlLogin.verifying(
                    ClusterCa.of(new Connection(configuration, urls), spec), System.getenv()))
            : Optional.<TlsOptions>empty();
    return login.run(server.in(cluster, otherwise), role, tls, sql);
  }

  private String text(Table rows) {
    return format == OutputFormat.TSV ? rows.separated(delimiter) : rows.render(format, "");
  }

  /** Patroni's text formats have Python's words: True, False and None. */
  private JsonNode asPython(Optional<JsonNode> cell) {
    if (format != OutputFormat.TSV && format != OutputFormat.PRETTY) {
      return cell.orElse(NullNode.getInstance());
    }
    return cell.map(it -> it.isBoolean() ? TextNode.valueOf(it.asBoolean() ? "True" : "False") : it)
        .orElse(TextNode.valueOf("None"));
  }

  /** Patroni prints a failure in place of the rows, and exits with 0. */
  private String errorRow(CliFailure failure) {
    var message =
        failure.getCause() instanceof SQLException cause
            ? "ERROR, SQLSTATE: " + cause.getSQLState()
            : "No connection to %s is available".formatted(server.describe(Role.LEADER));
    return Watch.now() + delimiter + message;
  }

  private static String read(Path file) {
    try {
      return RootAccess.readString(file);
    } catch (IOException failure) {
      throw new CliFailure("could not read " + file + ": " + failure);
    }
  }
}
