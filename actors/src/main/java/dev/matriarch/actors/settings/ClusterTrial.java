package dev.matriarch.actors.settings;

import dev.matriarch.config.dynamic.MemberReview;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has all reachable members try a change of the dynamic configuration at the same time. Only a
 * refusal prevents the change: it may be the repair of a member that cannot answer.
 *
 * @param host absent on a witness
 */
public record ClusterTrial(
    Optional<PostgresHost> host, Supplier<Optional<NodeView>> view, Others others) {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterTrial.class);

  /** Shorter than the wait of an agent that has forwarded the request. */
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  private static final Duration LOOK_EVERY = Duration.ofMillis(10);

  /** Starts the {@link MemberTrial} of another member. */
  public interface Others {
    CompletableFuture<List<String>> tryOut(NodeId member, Map<String, Object> config);
  }

  static boolean takesPart(MemberStatus member) {
    return member.postgres().isPresent() && member.runsMatriarch();
  }

  /**
   * A sentence each, which begins with the members that refuse. It blocks if there is something to
   * try.
   */
  public List<String> refusals(Map<String, Object> before, Map<String, Object> after) {
    var change = MemberReview.of(before, after);
    var known = view.get();
    if (!change.needsTrial() || known.isEmpty()) {
      return List.of();
    }
    var self = known.get().self().node();
    var deadline = HostClock.now().plus(TIMEOUT);
    var trials = new TreeMap<NodeId, CompletableFuture<List<String>>>();
    known.get().members().values().stream()
        .filter(ClusterTrial::takesPart)
        .map(MemberStatus::node)
        .filter(it -> !it.equals(self) && isReachable(it))
        .forEach(it -> trials.put(it, others.tryOut(it, after)));
    host.ifPresent(it ->
        trials.put(
            self,
            CompletableFuture.completedFuture(
                new MemberTrial(it, change.before(), change.after(), true).refusals())));
    var refusing = new LinkedHashMap<String, String>();
    trials.forEach((member, trial) ->
        await(member, trial, deadline)
            .forEach(
                why -> refusing.merge(why, member.value(), (first, next) -> first + ", " + next)));
    return refusing.entrySet().stream().map(it -> it.getValue() + ": " + it.getKey()).toList();
  }

  private List<String> await(
      NodeId member, CompletableFuture<List<String>> trial, Duration deadline) {
    while (!trial.isDone() && isReachable(member) && HostClock.now().compareTo(deadline) < 0) {
      LockSupport.parkNanos(LOOK_EVERY.toNanos());
    }
    if (trial.state() == Future.State.SUCCESS) {
      return trial.resultNow();
    }
    LOG.warn("{} did not finish its trial of the configuration change, and is skipped", member);
    return List.of();
  }

  private boolean isReachable(NodeId member) {
    return view.get().flatMap(it -> it.statusIfReachable(member)).isPresent();
  }
}
