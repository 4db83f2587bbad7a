package dev.matriarch.actors.state;

import dev.matriarch.actors.postgres.Observation.Seen;
import dev.matriarch.actors.postgres.file.IncarnationFile;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.WalSource;
import java.time.Duration;
import java.util.Optional;

/** What the local PostgreSQL is now, made of what was seen of it and of what is done with it. */
record LocalInstance(NodeState knowledge, Duration now) {

  Instance instance() {
    if (knowledge.isWitness()) {
      return new Instance.Absent();
    }
    if (knowledge.work().busy().equals(Optional.of(Operation.PROMOTE))) {
      return new Instance.Promoting(knowledge.work().becoming().orElse(knowledge.timeline()));
    }
    return knowledge.postgres().seen().map(this::instance).orElseGet(Instance.Unseen::new);
  }

  private Instance instance(Seen seen) {
    return switch (seen) {
      case Seen.NoData(var remains, var toRestore, var hasBackup) ->
          new Instance.Empty(remains, toRestore, hasBackup);
      case Seen.Unusable(var reason) -> new Instance.Unusable(reason);
      case Seen.Down(var id, var newest, var shutdown) ->
          new Instance.Stopped(id, newest.timeline(), shutdown);
      case Seen.Killed() -> new Instance.Killed();
      case Seen.Starting(var id, var asPrimary) -> new Instance.Starting(id, asPrimary);
      case Seen.Promoting _ ->
          new Instance.Promoting(knowledge.work().becoming().orElse(knowledge.timeline()));
      case Seen.Silent(var id, _, var asPrimary) ->
          new Instance.Silent(
              id,
              asPrimary || knowledge.work().becoming().isPresent(),
              now.minus(knowledge.postgres().silentSince().orElse(now)));
      case Seen.Up(var status, _) ->
          switch (status.role()) {
            case InstanceStatus.Primary(var timeline, _, var flushed) ->
                new Instance.Primary(status.systemIdentifier(), new Position(timeline, flushed));
            case InstanceStatus.Standby standby ->
                new Instance.Standby(
                    status.systemIdentifier(),
                    knowledge
                        .walFence()
                        .measured()
                        .orElseGet(() -> knowledge.walFence().atLeast(standby.position())),
                    standby.received().isPresent(),
                    followed(standby),
                    source(standby),
                    knowledge.postgres().stream().brokenFor(now));
          };
    };
  }

  /** The upstream, if this node is known to it by the right name; else it is to follow anew. */
  private Optional<NodeId> followed(InstanceStatus.Standby standby) {
    var wanted =
        IncarnationFile.standbyName(
            knowledge.self(), knowledge.dynamic(), knowledge.postgres().incarnation());
    return upstream(standby)
        .filter(_ -> standby.upstream().applicationName().equals(Optional.of(wanted)));
  }

  /** The member whose PostgreSQL the upstream setting names. */
  private Optional<NodeId> upstream(InstanceStatus.Standby standby) {
    return standby.upstream().endpoint().flatMap(knowledge.members()::nodeAt);
  }

  private Optional<WalSource> source(InstanceStatus.Standby standby) {
    return upstream(standby)
        .flatMap(node ->
            standby
                .walReceiver()
                .filter(it -> it.status().equals("streaming"))
                .map(it -> new WalSource(node, it.timeline())));
  }
}
