package dev.matriarch.actors.request;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.sql.ReplicationProtocol;
import dev.matriarch.postgres.sql.SourceServer;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.RoleChangeRules;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.NodeView;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/** What an operator should know of the source before a cluster is demoted or promoted. Blocks. */
public record SourceChecks(PostgresHost host, NodeView view) {
  private static final String STILL_WRITES =
      "The source at %s still accepts writes: a promotion makes a second primary. Demote or stop"
          + " the source first.";

  /** Why {@code standby_cluster} must not be changed to {@code source}. */
  Optional<String> refusal(Optional<StandbyCluster> before, StandbyCluster source) {
    if (before.map(StandbyCluster::hosts).equals(Optional.of(source.hosts()))) {
      return Optional.empty();
    }
    for (var member : view.members().values()) {
      if (member.postgres().filter(source.hosts()::contains).isPresent()) {
        return Optional.of(
            "standby_cluster: %s is %s, a member of this cluster. Name the servers of the other cluster."
                .formatted(member.postgres().get(), member.node()));
      }
    }
    if (source.hosts().isEmpty()) {
      return Optional.empty();
    }
    return switch (SourceServer.find(source, host.settings().replication(), identifier())) {
      case SourceServer.Search.Found _ -> Optional.empty();
      case SourceServer.Search.Foreign(var why) -> Optional.of("standby_cluster: " + why);
      // A typing error must not stop the primary.
      case SourceServer.Search.Unreachable(var why) ->
          Optional.of("standby_cluster: " + why).filter(_ -> before.isEmpty());
    };
  }

  /** Whether the source still accepts writes, and which WAL a promotion of this member loses. */
  public OperatorAnswer describe() {
    var source = view.settings().standbyCluster();
    if (source.isEmpty()) {
      return OperatorAnswer.notPossible("this is not a standby cluster");
    }
    var unknown =
        ". It is not known whether the source accepts writes, or how much WAL is missing.";
    var text =
        source.get().hosts().isEmpty()
            ? withMembers("This cluster replicates from a WAL archive only" + unknown)
            : switch (SourceServer.findAmongAll(
                source.get(), host.settings().replication(), identifier())) {
              case SourceServer.Search.Found(var server, var failures) ->
                  failures.isEmpty() ? compared(server) : withMembers(incomplete(server, failures));
              case SourceServer.Search.Foreign(var why) ->
                  withMembers("The source is unusable: " + why + unknown);
              case SourceServer.Search.Unreachable(var why) ->
                  withMembers("The source is unreachable: " + why + unknown);
            };
    return new OperatorAnswer(OperatorAnswer.Result.DONE, text);
  }

  private static String incomplete(SourceServer server, List<String> failures) {
    var role = server.isPrimary() ? STILL_WRITES : "The server at %s is a standby.";
    return role.formatted(server.endpoint())
        + " Could not connect to "
        + String.join("; ", failures)
        + ". An unreachable host may still accept writes, and it is not known how much WAL is"
        + " missing.";
  }

  private String compared(SourceServer server) {
    var role = server.isPrimary() ? STILL_WRITES : "The source at %s accepts no writes.";
    return withOwnEnd(
        role.formatted(server.endpoint()),
        own -> {
          var bytes = own.lsn().bytesBehind(server.end().lsn());
          var isSameTimeline = own.timeline() == server.end().timeline();
          return bytes == 0 && isSameTimeline
              ? " %s has all of its WAL.".formatted(view.self().node())
              : " %s lacks %d bytes of its WAL%s.%s"
                  .formatted(
                      view.self().node(),
                      bytes,
                      isSameTimeline
                          ? ""
                          : ", and is on timeline %d instead of %d"
                              .formatted(own.timeline(), server.end().timeline()),
                      ofMembers(own));
        });
  }

  private String withMembers(String text) {
    return withOwnEnd(text, this::ofMembers);
  }

  private String ofMembers(Position own) {
    return RoleChangeRules.discardedWal(view, own).stream()
        .map("\n"::concat)
        .collect(Collectors.joining());
  }

  private String withOwnEnd(String text, Function<Position, String> rest) {
    try {
      var local = new ReplicationProtocol(PgConnection.localReplication(host.settings()));
      return text + rest.apply(local.identifySystem().position());
    } catch (SQLException e) {
      return text + " Could not read the local WAL position: " + e.getMessage();
    }
  }

  private Optional<String> identifier() {
    return view.record().flatMap(ClusterRecord::systemIdentifier);
  }
}
