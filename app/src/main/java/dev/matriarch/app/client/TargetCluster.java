package dev.matriarch.app.client;

import dev.matriarch.config.json.PlainJson;
import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.response.ClusterReport;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** Resolves a command's options to a REST client and a cluster. */
public final class TargetCluster {
  private TargetCluster() {}

  /** The mode that the agents report, or the step of a hand-back, which only the settings show. */
  public static Mode mode(ClusterReport cluster, Map<String, Object> settings) {
    var stored = Mode.of(settings);
    return cluster.mode().isStopped() && stored.isHandingBack() ? stored : cluster.mode();
  }

  /** Creates the client. Options after the subcommand override those before it. */
  public static AgentClient agents(Connection own, CommandSpec command) {
    return agents(own.isGiven() ? own : global(command), own, command);
  }

  private static AgentClient agents(Connection given, Connection own, CommandSpec command) {
    Stream.of(own, global(command))
        .flatMap(it -> it.notice().stream())
        .forEach(command.commandLine().getErr()::println);
    var environment = System.getenv();
    var access =
        new AgentClient.Access(
            given.authorization(environment),
            given.tls(
                environment,
                own.isInsecure() || global(command).isInsecure(),
                command.commandLine().getErr()::println),
            own.reason());
    return new AgentClient(
        given.addresses(environment), access, () -> given.registered(environment));
  }

  /**
   * The configuration of this host's agent.
   *
   * @throws CliFailure when none is named, and none is in its usual place
   */
  public static ConfigurationSource agentFile(Connection own, CommandSpec command) {
    var given = own.isGiven() ? own : global(command);
    return given
        .agentFile(System.getenv())
        .orElseThrow(() ->
            Connection.missing(
                "no configuration file was found. Specify this member's file with -c."));
  }

  /** Whether a configuration is named, or is in its usual place. */
  public static boolean hasConfiguration(Connection own, CommandSpec command) {
    return (own.isGiven() ? own : global(command)).agentFile(System.getenv()).isPresent();
  }

  /** Creates the client as if this file had been specified. */
  public static AgentClient agentsWith(Path file, Connection own, CommandSpec command) {
    return agents((own.isGiven() ? own : global(command)).withFile(file), own, command);
  }

  public static Connection global(CommandSpec command) {
    var mixin = command.root().mixins().get(Connection.GLOBAL);
    if (mixin != null && mixin.userObject() instanceof Connection connection) {
      return connection;
    }
    throw new IllegalStateException("the root command has no mixin " + Connection.GLOBAL);
  }

  /**
   * Fetches the cluster's state.
   *
   * @throws CliFailure if {@code scopes} is not empty and does not contain the cluster's name
   */
  public static ClusterReport cluster(AgentClient agents, List<String> scopes) {
    var cluster = agents.cluster();
    if (!scopes.isEmpty() && !scopes.contains(cluster.scope())) {
      throw new CliFailure(
          "the agents belong to cluster %s, not %s"
              .formatted(cluster.scope(), String.join(", ", scopes)));
    }
    return cluster;
  }

  /**
   * Fetches the dynamic configuration.
   *
   * @throws CliFailure as {@link #cluster}, and if there is none yet
   */
  public static Map<String, Object> settings(AgentClient agents, List<String> scopes) {
    var scope = cluster(agents, scopes).scope();
    return agents
        .config()
        .map(PlainJson::toMap)
        .orElseThrow(() ->
            new CliFailure(
                agents
                    .configRefusal()
                    .map(it ->
                        "could not read the dynamic configuration of cluster %s: %s%nRun the command on a member, or use -c with an operator's file or one that has ctl.cacert and the current login."
                            .formatted(scope, it))
                    .orElse(
                        ("could not read the dynamic configuration of cluster %s from any agent."
                                + " The cluster may not be bootstrapped yet.")
                            .formatted(scope))));
  }
}
