package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.VersionedRecord;
import dev.matriarch.simulator.text.RecordText;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Writes a readable trace with one line per event: campaigns, promises, chosen records, leases and
 * the state of PostgreSQL. It omits heartbeats and repetitions.
 */
public final class Narration {
  /** The aspects of a host that are printed when they change. */
  private static final List<Function<ElectionHost, String>> ASPECTS =
      List.of(HostText::agent, HostText::lease, HostText::fence, HostText::postgres);

  private record Refusal(NodeId voter, Ballot ballot, boolean forGood) {}

  private final ElectionWorld world;
  private final Consumer<String> out;
  private final Map<NodeId, String[]> aspects = new HashMap<>();
  private final Set<NodeId> preVoting = new HashSet<>();
  private final Set<Refusal> refusals = new HashSet<>();
  private final Set<VersionedRecord> chosen = new HashSet<>();
  private Optional<ClusterRecord> newest = Optional.empty();
  private final long beganUs;

  Narration(ElectionWorld world, Consumer<String> out) {
    this.world = world;
    this.out = out;
    beganUs = world.time.nowUs();
    for (var host : world.hosts()) {
      aspects.put(host.id, aspects(host));
      if (host.agent.state.role() instanceof ElectionRole.Leading it) {
        chosen.add(it.chosen());
        newest = Optional.of(it.chosen().record());
      }
    }
  }

  long beganUs() {
    return beganUs;
  }

  void noted(NodeId node, String text) {
    say(node.value(), text);
  }

  void say(String who, String text) {
    var atMs = (world.time.nowUs() - beganUs) / 1000;
    out.accept(
        String.format(Locale.ROOT, "%4d.%03d s  %-3s %s", atMs / 1000, atMs % 1000, who, text));
  }

  private static String[] aspects(ElectionHost host) {
    return ASPECTS.stream().map(it -> it.apply(host)).toArray(String[]::new);
  }

  /** Prints the aspects that the last event has changed. */
  void printChanges() {
    for (var host : world.hosts()) {
      var before = Objects.requireNonNull(aspects.get(host.id));
      for (var i = 0; i < before.length; i++) {
        var now = ASPECTS.get(i).apply(host);
        if (!now.equals(before[i])) {
          before[i] = now;
          say(host.id.value(), now);
        }
      }
    }
  }

  void stepped(ElectionHost host, ElectionState before, ElectionInput input, ElectionStep step) {
    var after = step.state();
    var who = host.id.value();
    var own = after.voter().promised().candidate().equals(host.id);
    if (!own) {
      promised(who, before, input, after);
    }
    roleChanged(host, input.now(), before.role(), after.role());
    if (own) {
      promised(who, before, input, after);
    }
    for (var effect : step.effects()) {
      switch (effect) {
        case ElectionEffect.Send(var to, var message) -> sent(who, to, message);
        case ElectionEffect.Decided(var id, var verdict) -> {
          if (verdict instanceof ElectionEffect.Verdict.Chosen
              && before.role() instanceof ElectionRole.Accepting care) {
            chosen(who, care.proposal().value());
          }
          say(who, decided(id, verdict));
        }
      }
    }
  }

  private void promised(
      String who, ElectionState before, ElectionInput input, ElectionState after) {
    var promised = after.voter().promised();
    var byStoring =
        input instanceof ElectionInput.Received(_, var message, _)
            && (message instanceof ElectionMessage.Accept
                || message instanceof ElectionMessage.Inherit)
            && promised.candidate().equals(message.from());
    if (!promised.equals(before.voter().promised()) && !byStoring) {
      say(who, "promises " + promised);
    }
  }

  private static String decided(long id, ElectionEffect.Verdict verdict) {
    return switch (verdict) {
      case ElectionEffect.Verdict.Chosen(var version) ->
          "change %d is in %s".formatted(id, version);
      case ElectionEffect.Verdict.Refused(var reason) ->
          "change %d is refused: %s".formatted(id, reason);
      case ElectionEffect.Verdict.Unknown(var reason) ->
          "change %d: nobody knows: %s".formatted(id, reason);
    };
  }

  private void roleChanged(
      ElectionHost host, Duration now, ElectionRole before, ElectionRole after) {
    var who = host.id.value();
    switch (after) {
      case ElectionRole.Idle _ -> idle(who, before);
      case ElectionRole.PreVoting _ -> {
        // A partitioned node repeats its pre-vote forever; print it once.
        if (!(before instanceof ElectionRole.PreVoting) && preVoting.add(host.id)) {
          say(who, "asks who else has lost the leader");
        }
      }
      case ElectionRole.Waiting(var until, var reason) -> {
        if (!(before instanceof ElectionRole.Waiting)) {
          var ms = until.minus(now).toMillis();
          say(who, "may stand, but not before %d ms: %s".formatted(ms, reason));
        }
      }
      case ElectionRole.Preparing it -> {
        if (!(before instanceof ElectionRole.Preparing was) || !was.ballot().equals(it.ballot())) {
          say(who, "stands with ballot %s: %s".formatted(it.ballot(), purpose(it.purpose())));
        }
      }
      case ElectionRole.Accepting it -> {
        var value = it.proposal().value();
        if (!(before instanceof ElectionRole.Accepting)) {
          var by =
              it.purpose() instanceof ElectionRole.Purpose.Inherit
                  ? "inherits the leadership"
                  : "has a majority of promises";
          say(who, by + ", and proposes " + RecordText.of(value, newest));
        }
      }
      case ElectionRole.Leading it -> {
        if (!(before instanceof ElectionRole.Leading)) {
          say(who, "is elected for term " + it.lease().ballot().term());
        }
        chosen(who, it.chosen());
      }
    }
    if (!(after instanceof ElectionRole.Idle) && !(after instanceof ElectionRole.PreVoting)) {
      preVoting.remove(host.id);
    }
  }

  private void idle(String who, ElectionRole before) {
    switch (before) {
      case ElectionRole.Idle _, ElectionRole.PreVoting _ -> {}
      case ElectionRole.Waiting _ -> say(who, "need not stand any more");
      case ElectionRole.Preparing it -> say(who, "ends its candidacy " + it.ballot());
      case ElectionRole.Accepting(
              _,
              ElectionRole.Purpose.Caretaker _,
              _) -> {} // its change is decided
      case ElectionRole.Accepting it ->
          say(who, "ends its candidacy with " + it.proposal().value().version());
      case ElectionRole.Leading it ->
          say(who, "leads no more in term " + it.lease().ballot().term());
    }
  }

  private static String purpose(ElectionRole.Purpose purpose) {
    return switch (purpose) {
      case ElectionRole.Purpose.Lead lead ->
          lead.reason() + (lead.acceptsLoss() ? ", whatever is lost" : "");
      case ElectionRole.Purpose.Inherit(var reason) -> reason;
      case ElectionRole.Purpose.Caretaker _ -> "to apply a change while nobody leads";
    };
  }

  private void chosen(String who, VersionedRecord value) {
    if (chosen.add(value)) {
      say(who, "record chosen, " + RecordText.of(value, newest));
      newest = Optional.of(value.record());
    }
  }

  private void sent(String who, NodeId to, ElectionMessage message) {
    switch (message) {
      case ElectionMessage.Refused(var from, var ballot, _, var retryAfterMs) -> {
        if (refusals.add(new Refusal(from, ballot, retryAfterMs == 0))) {
          var why =
              retryAfterMs == 0 ? "it has promised another" : "not before " + retryAfterMs + " ms";
          say(who, "refuses %s: %s".formatted(ballot, why));
        }
      }
      case ElectionMessage.Release(var ballot, var successor, _, _, _, _, _) -> {
        if (ballot.candidate().value().equals(who)) { // not a forwarded copy
          released(who, to, successor);
        }
      }
      case ElectionMessage.Beat _,
          ElectionMessage.Granted _,
          ElectionMessage.PreVote _,
          ElectionMessage.Opinion _,
          ElectionMessage.Prepare _,
          ElectionMessage.Promise _,
          ElectionMessage.Accept _,
          ElectionMessage.Inherit _,
          ElectionMessage.Accepted _,
          ElectionMessage.Yield _ -> {}
    }
  }

  /** Prints a release once, although it is sent to every node. */
  private void released(String who, NodeId to, Optional<NodeId> successor) {
    var first =
        world.members().stream().filter(it -> !it.value().equals(who)).findFirst().orElseThrow();
    if (to.equals(first)) {
      say(who, "releases its lease" + successor.map(it -> " to " + it).orElse(""));
    }
  }
}
