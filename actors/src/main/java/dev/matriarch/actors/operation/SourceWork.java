package dev.matriarch.actors.operation;

import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.postgres.Upstream;
import dev.matriarch.actors.postgres.conf.PgConf;
import dev.matriarch.actors.postgres.data.LastSegment;
import dev.matriarch.actors.postgres.file.TimelineFiles;
import dev.matriarch.actors.postgres.guardian.Guardian;
import dev.matriarch.actors.postgres.process.ControlData;
import dev.matriarch.actors.postgres.sql.SourceServer;
import dev.matriarch.config.settings.ReplicaMethod;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.timeline.Divergence;
import dev.matriarch.protocol.timeline.Rejoin;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The operations of a standby leader that involve the source cluster.
 *
 * @param leads see {@link Rebuild#rewind}
 */
record SourceWork(
    PostgresHost host,
    NodeState node,
    StandbyCluster source,
    Rebuild rebuild,
    Supplier<Optional<NodeId>> leads,
    BooleanSupplier mayFollow,
    Consumer<Guardian> watching) {
  private static final Logger LOG = LoggerFactory.getLogger(SourceWork.class);

  /** The blocking work for {@code decision}; empty if the source plays no part in it. */
  Optional<Supplier<OperationResult>> of(Decision decision) {
    Supplier<OperationResult> work =
        switch (decision) {
          case Decision.Follow _ -> () -> OperationResult.of(Operation.FOLLOW, follow());
          case Decision.Judge _ -> this::judge;
          case Decision.Rewind _ -> this::rewind;
          case Decision.Clone _ -> () -> OperationResult.of(Operation.CLONE, copy());
          default -> null;
        };
    return Optional.ofNullable(work);
  }

  /** Starts the standby, and completes the archive if this was the primary. */
  OperationResult starting(Supplier<OperationResult> start) {
    var before = host.control();
    var started = start.get();
    if (started.outcome() instanceof Outcome.Done
        && source.parameters().containsKey(PgConf.RESTORE_COMMAND)
        && before instanceof ControlData.Reading.Read(var control)
        && control.state() == ControlData.State.SHUT_DOWN
        && host.withTools(tools ->
            new LastSegment(host.local(), host.dataDir(), tools.user().switchTo()).archive(control))
            instanceof Outcome.Failed(var reason)) {
      LOG.warn(reason);
    }
    return started;
  }

  private Outcome follow() {
    var first = source.hosts().stream().findFirst().orElse(host.settings().connectAddress());
    return host.follow(node.dynamic(), Upstream.of(source, first), false);
  }

  private SourceServer.Search find() {
    var identifier = node.record().flatMap(ClusterRecord::systemIdentifier);
    return SourceServer.find(source, host.settings().replication(), identifier);
  }

  private OperationResult judge() {
    if (source.hosts().isEmpty()) {
      return judgeByArchive();
    }
    return switch (find()) {
      case SourceServer.Search.Unreachable(var why) -> waiting(why);
      case SourceServer.Search.Foreign(var why) -> waiting(why);
      case SourceServer.Search.Found(var server) -> {
        if (!server.isPrimary() && source.hosts().size() > 1) {
          yield waiting("none of %s is a primary".formatted(source.addresses()));
        }
        // It may yet reach the local timeline, as during a swap of the two clusters.
        if (!server.isPrimary() && server.end().timeline() < node.timeline()) {
          yield waiting("%s is a standby on an earlier timeline".formatted(server.endpoint()));
        }
        var upstream = Upstream.of(source, server.endpoint());
        yield new WalComparison(host).with(upstream, server.end().timeline(), node).get();
      }
    };
  }

  /**
   * PostgreSQL keeps the history files that it restores, also of timelines that it cannot enter.
   */
  private OperationResult judgeByArchive() {
    var own = node.postgres().standby().map(InstanceStatus.Standby::position);
    var newest = TimelineFiles.newest(host.dataDir());
    var comparison = new WalComparison(host);
    if (own.isPresent()
        && newest.filter(it -> it.timeline() > own.get().timeline()).isPresent()
        && Divergence.judge(comparison.exact(own.get()), newest.get())
            instanceof Divergence.Diverged(var why)) {
      var text = "the local WAL has diverged from the archive's: " + why;
      return scripts().isEmpty()
          ? waiting(text + ". Set standby_cluster.create_replica_methods to restore a backup")
          : judged(Rejoin.CLONE, Optional.of(text));
    }
    return judged(Rejoin.FOLLOW, Optional.empty());
  }

  /** Nothing is known against the local data, so it stays as it is. */
  private OperationResult waiting(String why) {
    return judged(Rejoin.FOLLOW, Optional.of(why));
  }

  private OperationResult judged(Rejoin rejoin, Optional<String> obstacle) {
    var outcome = new Outcome.Done(obstacle.orElse("the local WAL matches the archive"));
    return new OperationResult(
        Operation.JUDGE, outcome, new Learned.Judged(rejoin, against(), obstacle));
  }

  private OperationResult.Against against() {
    return new OperationResult.Against(source.id(), node.term());
  }

  private OperationResult rewind() {
    return switch (find()) {
      case SourceServer.Search.Unreachable(var why) -> notRewound(why);
      case SourceServer.Search.Foreign(var why) -> notRewound(why);
      case SourceServer.Search.Found(var server) -> {
        var upstream = Upstream.of(source, server.endpoint());
        var timeline = server.end().timeline();
        yield Operations.rewound(
            rebuild.rewind(node.dynamic(), upstream, timeline, leads, mayFollow, watching),
            against());
      }
    };
  }

  /** The standby starts again, and serves reads until the source is back. */
  private OperationResult notRewound(String why) {
    return new OperationResult(Operation.REWIND, new Outcome.Failed(why), waiting(why).learned());
  }

  private Outcome copy() {
    var defined = host.agent().scripts();
    var unknown =
        source.replicaMethods().stream().filter(it -> defined.method(it).isEmpty()).findFirst();
    if (unknown.isPresent()) {
      return new Outcome.Failed(
          "standby_cluster.create_replica_methods names %1$s, but this member's file has no postgresql.%1$s.command"
              .formatted(unknown.get()));
    }
    if (source.hosts().isEmpty()) {
      return scripts().isEmpty()
          ? new Outcome.Failed(
              "without a host, standby_cluster needs create_replica_methods with a command that"
                  + " restores a backup")
          : new CloneFromBackup(host, node.dynamic(), scripts(), RestoreLimit.NONE, () -> false)
              .run(mayFollow, watching);
    }
    return switch (find()) {
      case SourceServer.Search.Unreachable(var why) -> new Outcome.Failed(why);
      case SourceServer.Search.Foreign(var why) -> new Outcome.Failed(why);
      case SourceServer.Search.Found(var server) ->
          rebuild.copy(
              node.dynamic(),
              methods(),
              List.of(Upstream.of(source, server.endpoint())),
              leads,
              mayFollow,
              watching);
    };
  }

  private List<ReplicaMethod> methods() {
    var named =
        source.replicaMethods().stream()
            .flatMap(it -> host.agent().scripts().method(it).stream())
            .toList();
    return named.isEmpty() ? List.of(new ReplicaMethod.Copy()) : named;
  }

  private List<ReplicaMethod.Script> scripts() {
    return methods().stream()
        .filter(ReplicaMethod.Script.class::isInstance)
        .map(ReplicaMethod.Script.class::cast)
        .toList();
  }
}
