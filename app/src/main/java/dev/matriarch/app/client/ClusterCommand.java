package dev.matriarch.app.client;

import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** A command that connects to the agents of a cluster. */
@Command(mixinStandardHelpOptions = true)
public abstract class ClusterCommand implements Callable<Integer> {
  @Spec protected CommandSpec spec = CommandSpec.create();
  @Mixin protected final Connection connection;

  /** For a command that only reads. */
  protected ClusterCommand() {
    this(new Connection());
  }

  ClusterCommand(Connection connection) {
    this.connection = connection;
  }

  /** A new client, which the caller closes. */
  protected final AgentClient agents() {
    return TargetCluster.agents(connection, spec);
  }

  protected final Dialect dialect() {
    return Dialect.of(spec);
  }

  protected final PrintWriter out() {
    return spec.commandLine().getOut();
  }

  protected final PrintWriter err() {
    return spec.commandLine().getErr();
  }
}
