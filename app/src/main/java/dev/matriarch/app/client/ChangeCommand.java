package dev.matriarch.app.client;

/** A command that changes the cluster, and therefore takes {@code --reason}. */
public abstract class ChangeCommand extends ClusterCommand {
  protected ChangeCommand() {
    super(new ChangeConnection());
  }
}
