package dev.matriarch.actors.operation;

import dev.matriarch.config.dynamic.EffectiveLogins;
import dev.matriarch.config.settings.ReplicaMethod;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.data.LastSegment;
import dev.matriarch.postgres.data.RewindLogin;
import dev.matriarch.postgres.file.TimelineFiles;
import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.sql.SourceServer;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.timeline.RejoinRules;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The operations of a standby leader that involve the source cluster.
 *
 * @param leads see {@link Rebuild#rewind}
 */
record StandbyLeaderOperations(
    PostgresHost host,
    NodeState node,
    StandbyCluster source,
    Rebuild rebuild,
    RefusedRewinds refusedRewinds,
    Supplier<Optional<NodeId>> leads,
    BooleanSupplier mayFollow,
    Consumer<Guardian> watching) {
  private static final Logger LOG = LoggerFactory.getLogger(StandbyLeaderOperations.class);

  /** The blocking work for {@code decision}; empty if the source plays no part in it. */
  Optional<Supplier<OperationResult>> of(Decision decision) {
    Supplier<OperationResult> work =
        switch (decision) {
          case Decision.Follow _ -> () -> OperationResult.of(Operation.FOLLOW, follow());
          case Decision.CompareWal _ -> this::judge;
          case Decision.Rewind _ -> this::rewind;
          case Decision.Clone _ -> this::copyIfItFits;
          default -> null;
        };
    return Optional.ofNullable(work);
  }

  /**
   * Starts the standby, and completes the archive if this was the primary.
   *
   * @param unarchived gets the timeline if that fails
   */
  OperationResult starting(Supplier<OperationResult> start, Consumer<Integer> unarchived) {
    var before = host.control();
    var started = start.get();
    if (started.outcome() instanceof Outcome.Done
        && source.parameters().containsKey(PgConf.RESTORE_COMMAND)
        && before instanceof ControlData.Reading.Read(var control)
        && control.state() == ControlData.State.SHUT_DOWN
        && host.withTools(tools ->
            new LastSegment(
                    host.local(), host.dataDir(), tools.user(), host.settings().pgCtlTimeout())
                .archive(control))
            instanceof Outcome.Failed(var reason)) {
      LOG.warn(reason);
      unarchived.accept(control.checkpoint().timeline());
    }
    return started;
  }

  private Outcome follow() {
    var first = source.hosts().stream().findFirst().orElse(host.settings().connectAddress());
    return host.follow(node.dynamic(), Upstream.of(source, first), false);
  }

  /** Uses a server of the source, or says why there is none. */
  private <T> T withServer(Function<SourceServer, T> use, Function<String, T> otherwise) {
    var identifier = node.record().flatMap(ClusterRecord::systemIdentifier);
    return switch (SourceServer.find(source, host.settings().replication(), identifier)) {
      case SourceServer.Search.Found(var server, _) -> use.apply(server);
      case SourceServer.Search.Unreachable(var why) -> otherwise.apply(why);
      case SourceServer.Search.Foreign(var why) -> otherwise.apply(why);
    };
  }

  private OperationResult judge() {
    return source.hosts().isEmpty() ? judgeByArchive() : withServer(this::judge, this::waiting);
  }

  private OperationResult judge(SourceServer server) {
    var timeline = server.end().timeline();
    var upstream = Upstream.of(source, server.endpoint());
    return RejoinRules.beforeSource(
            source, server.endpoint(), server.isPrimary(), timeline, node.timeline())
        .map(it -> WalComparison.result(it, against()))
        .orElseGet(() -> new WalComparison(host).with(upstream, timeline, node).get());
  }

  /**
   * PostgreSQL keeps the history files that it restores, also of timelines that it cannot enter.
   */
  private OperationResult judgeByArchive() {
    var own = node.postgres().standby().map(it -> new WalComparison(host).exact(it.position()));
    var newest = TimelineFiles.newest(host.dataDir());
    return WalComparison.result(
        RejoinRules.againstArchive(own, newest, !scripts().isEmpty()), against());
  }

  private OperationResult waiting(String why) {
    return WalComparison.result(new RejoinRules.Verdict.Wait(why), against());
  }

  private OperationResult.Against against() {
    return new OperationResult.Against(source.id(), node.term());
  }

  private OperationResult rewind() {
    return withServer(
        server -> {
          var upstream = Upstream.of(source, server.endpoint());
          var timeline = server.end().timeline();
          var result =
              rebuild.rewind(
                  node.dynamic(), upstream, timeline, leads, mayFollow, watching, () -> {});
          var login = new RewindLogin(EffectiveLogins.configured(host.agent()), server.endpoint());
          return Operations.rewound(
              refusedRewinds.after(result, login, node.term(), HostClock.now()), against());
        },
        this::notRewound);
  }

  /** The standby starts again, and serves reads until the source is back. */
  private OperationResult notRewound(String why) {
    return new OperationResult(Operation.REWIND, new Outcome.Failed(why), waiting(why).learned());
  }

  /** Replaced data says nothing about the size of the copy. */
  private OperationResult copyIfItFits() {
    return rebuild
        .refusal(against())
        .filter(_ -> !node.hasSupersededData())
        .orElseGet(() -> OperationResult.of(Operation.CLONE, copy()));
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
    return withServer(
        server ->
            rebuild.copy(
                node.dynamic(),
                methods(),
                List.of(Upstream.of(source, server.endpoint())),
                leads,
                mayFollow,
                watching),
        Outcome.Failed::new);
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
