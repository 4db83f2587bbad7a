package dev.matriarch.actors.journal;

import dev.matriarch.actors.state.NodeState;
import dev.matriarch.actors.state.OperationResult;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.explain.Explanation;
import dev.matriarch.protocol.explain.OlderPatroni;
import dev.matriarch.protocol.explain.Outage;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * What the supervisor writes into the log. While nobody leads decisions follow each other for as
 * long as that lasts and say nothing of why; the reason is told instead.
 */
public final class Journal {
  private static final Logger LOG = LoggerFactory.getLogger("dev.matriarch.actors.Supervisor");

  /** Each round of an election has them anew. */
  private static final Set<Operation> OF_ELECTIONS =
      EnumSet.of(Operation.FENCE, Operation.FETCH, Operation.TAKE_INCARNATION);

  /** An ordinary fail-over of synchronous mode is over by then. */
  private static final Duration BEFORE_FIRST = Duration.ofSeconds(2);

  private static final Duration BETWEEN_CHANGES = Duration.ofSeconds(5);
  private static final Duration AGAIN = Duration.ofMinutes(1);

  /** Of decisions, since a leader was last known. */
  private final Set<String> said = new HashSet<>();

  /** A beat that is answered late is no news. */
  private final Lasting lost = new Lasting(Duration.ofMillis(500));

  /** A majority has, since this node leads. */
  private boolean answered;

  /** A member that is restarted is back soon, and others need not hear of it. */
  private final Lasting narrow = new Lasting(BEFORE_FIRST);

  /** About the agents of others. */
  private Optional<String> warning = Optional.empty();

  private boolean stopping;
  private Optional<Duration> leaderlessSince = Optional.empty();
  private Optional<Duration> toldAt = Optional.empty();
  private String told = "";

  /** Another decision than before. */
  public void decided(Decision decision, NodeState knowledge) {
    LOG.atLevel(level(decision, knowledge)).log("{}", decision.text());
  }

  Level level(Decision decision, NodeState knowledge) {
    if (hasLeader(knowledge)) {
      said.clear();
      return Level.INFO;
    }
    var isNews = said.add(decision.text());
    return decision instanceof Decision.Stay
        ? levelIf(isNews && knowledge.election().orders().fenceFor().isEmpty())
        : levelIf(decision.operation().filter(OF_ELECTIONS::contains).isEmpty());
  }

  public void ended(OperationResult result, NodeState knowledge) {
    switch (result.outcome()) {
      case Outcome.Done(var detail) -> {
        var level = levelIf(hasLeader(knowledge) || !OF_ELECTIONS.contains(result.operation()));
        LOG.atLevel(level).log("{} done: {}", result.operation(), detail);
      }
      case Outcome.Failed(var reason) -> LOG.warn("{} failed: {}", result.operation(), reason);
    }
  }

  private static Level levelIf(boolean isForOperators) {
    return isForOperators ? Level.INFO : Level.DEBUG;
  }

  private static boolean hasLeader(NodeState knowledge) {
    return knowledge.leader().isPresent();
  }

  /** Says what has begun, or lasts. */
  public void look(NodeState knowledge, NodeView view, Duration now) {
    news(knowledge, view, now).forEach(LOG::warn);
  }

  /**
   * What an operator should know now and was not told.
   *
   * @param view what the others and REST are told
   */
  List<String> news(NodeState knowledge, NodeView view, Duration now) {
    var majority = Majority.of(knowledge).filter(_ -> !view.pause());
    if (knowledge.tasks().isStopping()) {
      var first = !stopping;
      stopping = true;
      return majority.filter(it -> first && it.isNarrow()).stream()
          .map(it ->
              "%d of %d members are gone with this agent: the primary stops. For maintenance say `matriarch pause` first"
                  .formatted(it.voters() - it.heard() + 1, it.voters()))
          .toList();
    }
    var enough = majority.filter(Majority::isThere).isPresent();
    answered = knowledge.election().lease() instanceof LeaseView.Mine && (answered || enough);
    var isLost = lost.isNews(answered && !enough, now);
    var isNarrow =
        narrow.isNews(hasLeader(knowledge) && majority.filter(Majority::isNarrow).isPresent(), now);
    return Stream.of(
            majority
                .filter(_ -> isLost)
                .map(it ->
                    "no quorum (%s members reachable): the primary stops when its lease ends, unless they reconnect"
                        .formatted(it)),
            majority
                .filter(_ -> isNarrow)
                .map(it ->
                    "%s members are heard: if one more agent stops, the primary stops too"
                        .formatted(it)),
            leaderless(knowledge, view, now),
            aboutOthers(knowledge, view))
        .flatMap(Optional::stream)
        .toList();
  }

  private Optional<String> aboutOthers(NodeState knowledge, NodeView view) {
    var before = warning;
    warning =
        knowledge.election().lease() instanceof LeaseView.Mine
            ? OlderPatroni.warning(view, knowledge.dynamic().synchronous().mode())
            : Optional.empty();
    return warning.filter(_ -> !warning.equals(before));
  }

  private Optional<String> leaderless(NodeState knowledge, NodeView view, Duration now) {
    if (!(knowledge.election().lease() instanceof LeaseView.Vacant)) {
      leaderlessSince = Optional.empty();
      toldAt = Optional.empty();
      return Optional.empty();
    }
    var since = leaderlessSince.orElse(now);
    leaderlessSince = Optional.of(since);
    var quiet = now.minus(toldAt.orElse(since));
    if (quiet.compareTo(toldAt.isEmpty() ? BEFORE_FIRST : BETWEEN_CHANGES) < 0) {
      return Optional.empty();
    }
    var dynamic = knowledge.dynamic();
    var limits = new Explanation.Limits(dynamic.maximumLagOnFailoverBytes(), dynamic.synchronous());
    var reason = Outage.reason(view, limits, now);
    if (toldAt.isPresent() && reason.equals(told) && quiet.compareTo(AGAIN) < 0) {
      return Optional.empty();
    }
    toldAt = Optional.of(now);
    told = reason;
    return Optional.of("nobody leads: " + reason);
  }

  /** Something that is told once it has lasted for a while. */
  private static final class Lasting {
    private final Duration atLeast;
    private Optional<Duration> since = Optional.empty();
    private boolean told;

    Lasting(Duration atLeast) {
      this.atLeast = atLeast;
    }

    boolean isNews(boolean holds, Duration now) {
      since = holds ? since.or(() -> Optional.of(now)) : Optional.empty();
      var lasts = since.filter(it -> now.minus(it).compareTo(atLeast) >= 0).isPresent();
      var news = lasts && !told;
      told = lasts;
      return news;
    }
  }

  public void changed(ElectionEffect.Verdict verdict) {
    switch (verdict) {
      case ElectionEffect.Verdict.Chosen _ -> {}
      case ElectionEffect.Verdict.Refused(var reason) ->
          LOG.info("the record was not changed: {}", reason);
      case ElectionEffect.Verdict.Unknown(var reason) ->
          LOG.info("the record may not have changed: {}", reason);
    }
  }
}
