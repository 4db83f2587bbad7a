package dev.matriarch.simulator.explore;

import dev.matriarch.protocol.election.ElectionMachine;
import dev.matriarch.protocol.election.state.Candidacy;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.Voter;
import dev.matriarch.protocol.record.VoterState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The election machines of the three nodes. Steps are cached, because the many states of a cluster
 * combine few states of its nodes.
 */
final class Machines {
  static final long TTL_MS = 10_000;
  private static final int TICKS_TO_STAND = 6;
  private static final long BEAT = 1;
  private static final long CARE = 3;

  private final List<ElectionMachine> machines = new ArrayList<>();
  private final Pool<Site> sites = new Pool<>();
  private final Pool<Stimulus> stimuli = new Pool<>();
  private final Pool<Mail> mails = new Pool<>();
  private final Map<Long, Optional<Reaction>> reactions = new HashMap<>();
  private final Map<Long, Reaction> receptions = new HashMap<>();
  private final Map<Integer, ElectionOrders> orders = new HashMap<>();
  private final Flawed flawed;

  Machines(Flaw flaw) {
    flawed = new Flawed(flaw);
    for (var node : Scene.NODES) {
      machines.add(
          new ElectionMachine(
              node,
              new TreeSet<>(Scene.NODES),
              ElectionTiming.FAST,
              new BootstrapConfig(TTL_MS, Map.of())));
    }
  }

  Pool<Site> sites() {
    return sites;
  }

  Pool<Mail> mails() {
    return mails;
  }

  /** What the machine in state {@code site} wants done. */
  ElectionOrders orders(int node, int site) {
    return orders.computeIfAbsent(
        site, it -> machines.get(node).orders(sites.value(it).state(), Normal.NOW));
  }

  ElectionState booted(int node, VoterState stored) {
    return machines.get(node).booted(stored, Normal.NOW);
  }

  boolean follows(int node, int site) {
    return machines.get(node).leaseView(sites.value(site).state(), Normal.NOW)
        instanceof LeaseView.Theirs;
  }

  /** Returns empty if the stimulus is impossible in this state. */
  Optional<Reaction> react(int node, int site, Stimulus stimulus) {
    var key = key(site, stimuli.number(stimulus));
    var known = reactions.get(key);
    if (known != null) {
      return known;
    }
    var computed = computed(node, sites.value(site), stimulus);
    reactions.put(key, computed);
    return computed;
  }

  Optional<Reaction> receive(int node, int site, int mail) {
    var key = key(site, mail);
    var known = receptions.get(key);
    if (known != null) {
      return Optional.of(known);
    }
    var computed = mailed(node, sites.value(site), mails.value(mail).message());
    receptions.put(key, computed);
    return Optional.of(computed);
  }

  private static long key(int first, int second) {
    return ((long) first << Integer.SIZE) | second;
  }

  private Optional<Reaction> computed(int node, Site site, Stimulus stimulus) {
    return switch (stimulus) {
      case Stimulus.Mailed(var message) -> Optional.of(mailed(node, site, message));
      case Stimulus.Told(var local) ->
          Optional.of(step(node, site, new ElectionInput.LocalChanged(Normal.NOW, local)));
      case Stimulus.Asked(var change) -> {
        // A leader refuses to become the only copy unless a majority has answered recently.
        var voters =
            site.leading().orElseThrow().chosen().record().voters().stores().entrySet().stream()
                .map(it -> new Voter(it.getKey(), it.getValue()))
                .collect(Collectors.toSet());
        var proposed = answeredBy(site, voters).at(Site.Stage.PROPOSED);
        yield Optional.of(step(node, proposed, new ElectionInput.Propose(Normal.NOW, 1, change)));
      }
      case Stimulus.Stands() -> stands(node, site);
      case Stimulus.Cares() -> cares(node, site);
      case Stimulus.Answered(var by, var present) ->
          votersChanged(
              node,
              site,
              present,
              it ->
                  new ElectionInput.Received(
                      Normal.NOW,
                      new ElectionMessage.Granted(
                          by.node(),
                          by.store(),
                          it.lease().ballot(),
                          BEAT,
                          it.chosen().version(),
                          true),
                      Duration.ZERO));
      case Stimulus.Struck(var other, var present) ->
          votersChanged(
              node,
              site,
              present,
              _ -> new ElectionInput.Propose(Normal.NOW, 2, new RecordChange.RemoveVoter(other)));
      case Stimulus.Restarts(var disk, var lost) -> {
        var booted = Normal.of(machines.get(node).booted(disk, Normal.NOW));
        yield Optional.of(numbered(Site.booted(booted, disk, lost), List.of(), Facts.NONE));
      }
    };
  }

  /** Delivers a message. A Prepare arrives after the receiver's grant or lease has expired. */
  private Reaction mailed(int node, Site site, ElectionMessage message) {
    var at = message instanceof ElectionMessage.Prepare ? Normal.LATE : Normal.NOW;
    return step(node, site, new ElectionInput.Received(at, message, Duration.ZERO));
  }

  private Reaction step(int node, Site site, ElectionInput input) {
    var heard =
        input instanceof ElectionInput.Received(_, var message, _)
            ? Optional.of(message)
            : Optional.<ElectionMessage>empty();
    return reaction(site, heard, flawed.step(machines.get(node), site.state(), input));
  }

  private Reaction reaction(Site site, Optional<ElectionMessage> heard, ElectionStep step) {
    var disk = step.save().orElse(site.disk());
    var stage = site.stage();
    var sent = new ArrayList<Mail>();
    for (var effect : step.effects()) {
      switch (effect) {
        case ElectionEffect.Send(var to, ElectionMessage.Refused it) when it.retryAfterMs() > 0 -> {
          // This only tells the candidate when to retry, which the model allows at any time.
        }
        case ElectionEffect.Send(var to, var message) -> sent.add(new Mail(to, message));
        case ElectionEffect.Decided _ -> stage = Site.Stage.NONE;
      }
    }
    var facts = Facts.of(site.state(), heard, step.state(), site.disk(), disk);
    return numbered(site.at(stage).with(Normal.of(step.state()), disk), sent, facts);
  }

  private Reaction numbered(Site site, List<Mail> sent, Facts facts) {
    return new Reaction(
        sites.number(site),
        site.state().highestTerm(),
        sent.stream().map(mails::number).toList(),
        facts);
  }

  private Optional<Reaction> cares(int node, Site site) {
    if (!(site.state().role() instanceof ElectionRole.Idle)) {
      return Optional.empty();
    }
    var change = new RecordChange.Configure(Map.of("n", 1), TTL_MS);
    var reaction = step(node, site, new ElectionInput.Propose(Normal.LATE, CARE, change));
    return Optional.of(reaction)
        .filter(it -> sites.value(it.site()).state().role() instanceof ElectionRole.Preparing);
  }

  /**
   * Steps a leader whose last heartbeat was answered by {@code present}. Returns empty if it
   * proposes nothing.
   */
  private Optional<Reaction> votersChanged(
      int node,
      Site site,
      Set<Voter> present,
      Function<ElectionRole.Leading, ElectionInput> input) {
    var reaction = step(node, answeredBy(site, present), input.apply(site.leading().orElseThrow()));
    return Optional.of(reaction)
        .filter(it ->
            sites.value(it.site()).leading().flatMap(ElectionRole.Leading::proposal).isPresent());
  }

  /** Gives a leader one answered heartbeat, because {@link Normal} removes them all. */
  private static Site answeredBy(Site site, Set<Voter> present) {
    var was = site.leading().orElseThrow();
    var beats =
        new TreeMap<>(
            Map.of(BEAT, new ElectionRole.SentHeartbeat(Normal.NOW, TTL_MS, present, Normal.NOW)));
    var heard =
        new ElectionRole.Leading(
            was.chosen(),
            was.lease(),
            beats,
            BEAT + 1,
            was.nextHeartbeatAt(),
            was.unanswered(),
            was.proposal(),
            was.queue());
    var state = Normal.with(site.state(), site.state().voter(), heard);
    return site.with(state, site.disk());
  }

  /**
   * Advances time until the node sends Prepare. The pre-vote changes no state, and always succeeds.
   */
  private Optional<Reaction> stands(int node, Site site) {
    var machine = machines.get(node);
    var state = site.state();
    var before = site.ballot();
    var decided = false;
    var now = Normal.LATE;
    for (var i = 0; i < TICKS_TO_STAND; i++, now = now.plusHours(1)) {
      var step = machine.step(state, new ElectionInput.Tick(now, Duration.ZERO));
      decided |= step.effects().stream().anyMatch(ElectionEffect.Decided.class::isInstance);
      for (var other : Scene.NODES) {
        if (step.state().role() instanceof ElectionRole.PreVoting it
            && !other.equals(machine.self())) {
          var opinion = new ElectionInput.Received(now, lost(other, it.round()), Duration.ZERO);
          step = machine.step(step.state(), opinion);
        }
      }
      state = step.state();
      if (state.role() instanceof ElectionRole.Preparing it
          && !before.equals(Optional.of(it.ballot()))) {
        var stage = decided ? Site.Stage.NONE : site.stage();
        return Optional.of(reaction(site.at(stage), Optional.empty(), saved(site.disk(), step)));
      }
    }
    return Optional.empty();
  }

  /** The last step, with a save that covers all steps since {@code disk} was written. */
  private static ElectionStep saved(VoterState disk, ElectionStep last) {
    var voter = last.state().voter();
    return new ElectionStep(
        last.state(), disk.equals(voter) ? Optional.empty() : Optional.of(voter), last.effects());
  }

  private static ElectionMessage lost(NodeId node, long round) {
    var nothing = new Candidacy(node, false, Optional.of(true), false, Optional.empty(), 0, false);
    return new ElectionMessage.Opinion(node, round, true, 0, nothing);
  }
}
