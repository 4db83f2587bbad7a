package dev.matriarch.actors.operation;

import dev.matriarch.config.dynamic.RoleSettings;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.StartCheck;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.SettingsRole;
import java.time.Duration;
import java.util.HashMap;
import java.util.Optional;
import java.util.Set;

/** Watches what PostgreSQL's files depend on, beyond the inputs that the node machine compares. */
final class FileInputs {
  private final PostgresHost host;
  private final NodeInbox inbox;

  /** As last observed. */
  private SettingsRole role = SettingsRole.REPLICA;

  /** The settings whose parameters were last validated with PostgreSQL. */
  private Optional<DynamicSettings> tried = Optional.empty();

  FileInputs(PostgresHost host, NodeInbox inbox) {
    this.host = host;
    this.inbox = inbox;
  }

  /** Called before an operation, whose thread cannot read the node's state. */
  void share(NodeState node) {
    host.resources().revision().set(node.tasks().files().revision());
    host.resources().isStandbyLeader().set(node.ownSource().isPresent());
  }

  /** Called after each decision. */
  void look(NodeState node, Duration now) {
    tryParameters(node.dynamic());
    admitMembers(node, now);
    followRole(node);
  }

  /**
   * Starts and promotions write the settings of their role. This covers the other changes: a
   * promotion that fails or is the operator's, and the lease of a standby cluster.
   */
  private void followRole(NodeState node) {
    var isPromoting = node.work().busy().equals(Optional.of(Operation.PROMOTE));
    var isPrimary = isPromoting || node.postgres().primary().isPresent();
    var leads = node.ownSource().isPresent();
    host.resources().isStandbyLeader().set(leads);
    if (isPrimary || node.postgres().standby().isPresent()) {
      var asStandby = leads ? SettingsRole.STANDBY_LEADER : SettingsRole.REPLICA;
      var current = isPrimary ? SettingsRole.PRIMARY : asStandby;
      if (role != current && RoleSettings.vary(node.dynamic(), host.settings())) {
        inbox.send(at -> new NodeInput.TaskAsked(at, NodeTask.CONFIGURE));
      }
      role = current;
    }
  }

  /** A member that has joined or moved may need lines in {@code pg_hba.conf}. */
  private void admitMembers(NodeState node, Duration now) {
    var hosts = new HashMap<>(host.agent().otherHosts());
    node.members().addresses().forEach((member, at) -> hosts.put(member, at.host()));
    hosts.keySet().removeAll(node.members().witnesses());
    hosts.remove(node.self());
    if (host.resources().members().update(Set.copyOf(hosts.values()), now)) {
      inbox.send(at -> new NodeInput.TaskAsked(at, NodeTask.CONFIGURE));
    }
  }

  /**
   * Validates new parameters in advance, so that a later start or change of upstream need not wait
   * for it.
   */
  private void tryParameters(DynamicSettings dynamic) {
    if (!tried.equals(Optional.of(dynamic))) {
      tried = Optional.of(dynamic);
      BackgroundTask.start("parameters", () -> new StartCheck(host).tryParameters(dynamic));
    }
  }
}
