package dev.matriarch.actors;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.matriarch.actors.link.PendingCalls;
import dev.matriarch.actors.settings.ClusterTrial;
import dev.matriarch.actors.settings.CollationComparison;
import dev.matriarch.actors.settings.LeaderComparison;
import dev.matriarch.actors.settings.MemberTrial;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.ProfileQuery;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.ServerProfile;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.text.DisplayText;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries the trials of configuration changes between agents, and the leader's {@link
 * ServerProfile}.
 */
public final class SettingsExchange implements ClusterTrial.Others {
  private static final Logger LOG = LoggerFactory.getLogger(SettingsExchange.class);
  private static final Duration TICK = Duration.ofSeconds(5);
  private static final Duration COMPARE_EVERY = Duration.ofSeconds(14);
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  /** A server can have thousands of databases. */
  private static final Duration COMPARISON_LIMIT = Duration.ofMinutes(5);

  /** Limits the size of an answer. */
  private static final int REFUSALS_MAX = 20;

  /** The messages of this actor. */
  public sealed interface Command {}

  /** Asks for a trial of the whole dynamic configuration {@code json}. */
  public record Trial(long id, NodeId from, String json) implements Command, WireMessage {}

  /** Asks for the profile. */
  public record Inquiry(long id, NodeId from) implements Command, WireMessage {}

  /** Without the profile that was asked for, {@code refusals} has the reason. */
  public record Reply(long id, List<String> refusals, Optional<ServerProfile> profile)
      implements Command, WireMessage {}

  private record Tick() implements Command {}

  private final NodeId self;
  private final Function<NodeId, Optional<ActorRef<Command>>> peers;
  private final Optional<PostgresHost> host;
  private final Supplier<Optional<NodeView>> view;
  private final Optional<CollationComparison> collations;
  private final PendingCalls<Long, Reply> calls = PendingCalls.numbered();

  /** The start of the server whose collations were stored as the leader's. */
  private volatile Optional<String> ledSince = Optional.empty();

  SettingsExchange(
      NodeId self,
      Function<NodeId, Optional<ActorRef<Command>>> peers,
      Optional<PostgresHost> host,
      Supplier<Optional<NodeView>> view) {
    this.self = self;
    this.peers = peers;
    this.host = host;
    this.view = view;
    collations = host.map(CollationComparison::new);
  }

  Behavior<Command> behavior(Problems problems) {
    var comparison = host.map(it -> new LeaderComparison(it, problems));
    var check =
        new RepeatedCheck(
            "compare PostgreSQL with the leader's", COMPARE_EVERY, COMPARISON_LIMIT, problems);
    // On a hung disk, the requests of one member must not take ever more threads.
    var inquiries = new HashMap<NodeId, BackgroundTask>();
    return Behaviors.withTimers(timers -> {
      timers.startTimerWithFixedDelay(new Tick(), TICK);
      return Behaviors.receiveMessage(command -> {
        switch (command) {
          case Trial(var id, var from, var json) ->
              BackgroundTask.start(
                  "settings-trial",
                  () -> send(from, new Reply(id, refusals(json), Optional.empty())));
          case Inquiry(var id, var from) ->
              inquiries.compute(
                  from,
                  (_, last) ->
                      last != null && last.isAlive()
                          ? last
                          : BackgroundTask.start("server-profile", () -> send(from, profile(id))));
          case Reply reply -> calls.answer(reply.id(), reply);
          case Tick() ->
              comparison.ifPresent(
                  it -> check.run(subject(it), HostClock.now(), () -> compare(it)));
        }
        return Behaviors.same();
      });
    });
  }

  @Override
  public CompletableFuture<List<String>> tryOut(NodeId member, Map<String, Object> config) {
    return CompletableFuture.supplyAsync(
        () ->
            ask(member, id -> new Trial(id, self, SettingsChange.text(config)))
                .orElseThrow()
                .refusals(),
        BackgroundTask.executor("settings-trial"));
  }

  private List<String> refusals(String json) {
    try {
      Map<String, Object> config = SettingsChange.JSON.readValue(json, new TypeReference<>() {});
      return new MemberTrial(
              host.orElseThrow(), settings(), DynamicSettingsReader.read(config).settings(), false)
          .refusals().stream().limit(REFUSALS_MAX).map(DisplayText::shortened).toList();
    } catch (IOException | RuntimeException e) {
      LOG.warn("could not try a change of the dynamic configuration", e);
      return List.of();
    }
  }

  private Reply profile(long id) {
    try {
      return new Reply(
          id, List.of(), Optional.of(new ProfileQuery(host.orElseThrow()).read(settings())));
    } catch (SQLException e) {
      return new Reply(id, List.of(String.valueOf(e.getMessage())), Optional.empty());
    }
  }

  /** A new difference is confirmed at the next tick, and a new leader is asked then. */
  private List<Object> subject(LeaderComparison comparison) {
    var known = view.get();
    return List.of(
        comparison.differences(),
        known.flatMap(LeaderComparison::comparableLeader),
        collationFault());
  }

  private Optional<String> collationFault() {
    return host.flatMap(it -> it.resources().currentCollations().fault());
  }

  /** The last result stands if the leader's agent is silent, which other conditions report. */
  void compare(LeaderComparison comparison) throws IOException, SQLException {
    var known = view.get();
    if (collationFault().isPresent() && known.filter(this::hasUnaskableLeader).isPresent()) {
      collations.orElseThrow().forget();
    }
    var leader = known.flatMap(LeaderComparison::comparableLeader);
    if (leader.isEmpty()) {
      var isLeader = known.flatMap(NodeView::leader).equals(Optional.of(self));
      comparison.forget(isLeader);
      var start = known.flatMap(it -> it.detail().postmasterStart());
      if (start.isPresent() && isLeader && !start.equals(ledSince)) {
        collations.orElseThrow().lead();
        ledSince = start;
      } else if (start.isPresent() && !isLeader && collationFault().isPresent()) {
        collations.orElseThrow().compare(Optional.empty(), HostClock.now());
      }
      return;
    }
    ledSince = Optional.empty();
    var reply = ask(leader.get(), id -> new Inquiry(id, self));
    var software = reply.flatMap(Reply::profile).map(ServerProfile::software);
    if (software.isPresent() || collationFault().isPresent()) {
      collations.orElseThrow().compare(software, HostClock.now());
    }
    if (reply.isPresent()) {
      var profile =
          reply
              .get()
              .profile()
              .orElseThrow(() ->
                  new IOException(leader.get() + ": " + String.join("; ", reply.get().refusals())));
      comparison.compare(
          profile, settings(), known.orElseThrow().self().tags().mayLead(), HostClock.now());
    }
  }

  /** Its collations will never be known, so those of an earlier leader would count for good. */
  private boolean hasUnaskableLeader(NodeView known) {
    return known
        .leader()
        .filter(it -> !it.equals(self))
        .flatMap(known::statusIfReachable)
        .filter(it -> !it.runsMatriarch() || peers.apply(it.node()).isEmpty())
        .isPresent();
  }

  private DynamicSettings settings() {
    return view.get().orElseThrow().settings();
  }

  /**
   * Blocks; empty without an answer. With etcd and without TLS, the agents do not call each other.
   */
  private Optional<Reply> ask(NodeId member, Function<Long, Command> request) {
    if (peers.apply(member).isEmpty()) {
      return Optional.empty();
    }
    try {
      return calls.await(TIMEOUT, id -> send(member, request.apply(id)));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  private void send(NodeId member, Command message) {
    peers.apply(member).ifPresent(it -> it.tell(message));
  }
}
