package dev.matriarch.actors.upkeep;

import dev.matriarch.actors.postgres.Observation.Seen;
import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.postgres.file.IncarnationFile;
import dev.matriarch.actors.postgres.os.BlockingWork;
import dev.matriarch.actors.postgres.os.HostClock;
import dev.matriarch.actors.postgres.sync.SyncSettingRollout;
import dev.matriarch.actors.postgres.sync.SyncSettingWriter;
import dev.matriarch.actors.state.NodeState;
import dev.matriarch.actors.state.PrimaryNeeds;
import dev.matriarch.actors.state.StandbyRules;
import dev.matriarch.actors.state.SwitchoverOrder;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncPlan;
import dev.matriarch.protocol.sync.SyncSetting;
import dev.matriarch.protocol.sync.SyncStep;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries {@link SyncPlan}'s steps out on the leader, and on a standby keeps the setting with which
 * it would be promoted. What blocks runs on a virtual thread, one piece at a time.
 */
public final class SyncKeeper {
  private static final Logger LOG = LoggerFactory.getLogger(SyncKeeper.class);
  private static final Duration LOOK_EVERY = Duration.ofSeconds(1);
  private static final Duration LOOK_SOON = Duration.ofMillis(100);
  private static final Duration AGAIN_AFTER = Duration.ofMillis(500);
  private static final Duration SAY_AFTER = Duration.ofSeconds(2);

  /** A piece of work on PostgreSQL's setting has ended; what is in force is known anew. */
  public record Worked(Optional<String> problem) {}

  /** A change of the record that was asked for. */
  private record Proposal(Ballot by, Optional<SyncSet> set, State state) {}

  private enum State {
    ASKED,
    CHOSEN,

    /** A leader that stands again may adopt it, or not: open as long as it is this leader. */
    UNKNOWN
  }

  private final SyncSettingWriter hand;
  private final Consumer<Worked> reports;
  private final StandbyRules standbys = new StandbyRules();
  private Optional<Proposal> proposal = Optional.empty();
  private Optional<SyncStep> last = Optional.empty();
  private Duration lastSince = Duration.ZERO;
  private String said = "";
  private Optional<String> lastProblem = Optional.empty();
  private boolean working;
  private Duration notBefore = Duration.ZERO;
  private Duration lookedAt = Duration.ZERO;
  private boolean settled;

  public SyncKeeper(PostgresHost host, Consumer<Worked> reports) {
    hand = host.site().synchrony();
    this.reports = reports;
  }

  /** Nothing is under way, and nobody is about to leave the set. */
  public boolean isSettled() {
    return settled;
  }

  /** How often it has to be asked to {@link #look} while nothing happens; empty: it need not. */
  public Optional<Duration> looksEvery(NodeState knowledge) {
    return leader(knowledge)
        .filter(it -> isWanted(knowledge, it.mine().record()))
        .map(_ -> pause(knowledge));
  }

  /** Says for whom the commits of the local primary wait, as far as that is known. */
  public void tell(NodeState knowledge) {
    knowledge.waitsFor(
        leader(knowledge)
            .filter(it -> isWanted(knowledge, it.mine().record()))
            .flatMap(it -> it.me())
            .map(it -> hand.state().postgres(it, hand.isWatching())));
  }

  /** Does what is due; {@link #tell} goes before. */
  public void look(NodeState knowledge, Proposals proposals, Duration now) {
    settled = true;
    var leader = leader(knowledge);
    if (leader.isPresent()) {
      var mine = leader.get().mine();
      if (isWanted(knowledge, mine.record())) {
        settled = false;
        // Else the data get their number first.
        leader.get().me().ifPresent(it -> primary(knowledge, mine, it, proposals, now));
      }
      return;
    }
    if (!(knowledge.election().lease() instanceof LeaseView.Mine)) {
      proposal = Optional.empty();
      standbys.forget();
      hand.forget();
      said = "";
    }
    if (up(knowledge).filter(it -> it instanceof InstanceStatus.Standby).isPresent()) {
      standby(knowledge, now);
    }
  }

  /** A primary that runs as the record says. */
  private record Leader(LeaseView.Mine mine, Optional<Incarnation> me) {}

  private static Optional<Leader> leader(NodeState knowledge) {
    var me =
        knowledge
            .postgres()
            .incarnation()
            .filter(it -> it != IncarnationFile.NONE)
            .filter(_ -> knowledge.election().orders().incarnation().isEmpty())
            .map(it -> new Incarnation(knowledge.self(), it));
    return up(knowledge)
        .flatMap(role ->
            role instanceof InstanceStatus.Primary(var timeline, _, _)
                    && knowledge.election().lease() instanceof LeaseView.Mine mine
                    && mine.record().timeline() == timeline
                ? Optional.of(new Leader(mine, me))
                : Optional.empty());
  }

  private static Optional<InstanceStatus.Role> up(NodeState knowledge) {
    return knowledge
        .postgres()
        .observed()
        .filter(_ -> knowledge.work().busy().isEmpty())
        .flatMap(it ->
            it.seen() instanceof Seen.Up(var status, _)
                ? Optional.of(status.role())
                : Optional.empty());
  }

  /** Where nobody ever asked for it, the setting is the operator's own. */
  private boolean isWanted(NodeState knowledge, ClusterRecord record) {
    return knowledge.dynamic().synchronous().mode() != SyncMode.OFF
        || record.sync().isPresent()
        || hand.isOurs();
  }

  public void done(Worked worked, Duration now) {
    working = false;
    if (worked.problem().isPresent()) {
      notBefore = now.plus(AGAIN_AFTER);
    }
    if (!worked.problem().equals(lastProblem)) {
      worked
          .problem()
          .ifPresent(it -> LOG.info("could not apply synchronous_standby_names yet: {}", it));
      lastProblem = worked.problem();
    }
  }

  public void decided(ElectionEffect.Verdict verdict, Duration now) {
    switch (verdict) {
      case ElectionEffect.Verdict.Chosen _ ->
          proposal = proposal.map(it -> new Proposal(it.by(), it.set(), State.CHOSEN));
      case ElectionEffect.Verdict.Refused(var reason) -> {
        LOG.info("could not change the synchronous standbys: {}", reason);
        proposal = Optional.empty();
        notBefore = now.plus(AGAIN_AFTER);
      }
      case ElectionEffect.Verdict.Unknown(var reason) -> {
        LOG.info("could not confirm the change of the synchronous standbys: {}", reason);
        proposal = proposal.map(it -> new Proposal(it.by(), it.set(), State.UNKNOWN));
      }
    }
  }

  // --- the leader -------------------------------------------------------------------------------

  private void primary(
      NodeState knowledge, LeaseView.Mine mine, Incarnation me, Proposals proposals, Duration now) {
    var state = hand.state();
    proposal = proposal.filter(it -> isOpen(it, mine));
    var view =
        standbys.view(knowledge, hand.standbys(), me, mine.record(), proposal.isPresent(), now);
    if (working) {
      return;
    }
    // Those that go over to a successor are not lost.
    if (knowledge.tasks().handover().flatMap(SwitchoverOrder::standbys).isPresent()) {
      hand.endSession();
      return;
    }
    if (!state.seen()) {
      work(now, () -> Optional.empty());
      return;
    }
    var step = SyncPlan.next(knowledge.dynamic().synchronous(), view);
    log(step, knowledge.dynamic().synchronous().mode(), me, now);
    settled = step instanceof SyncStep.Nothing && proposal.isEmpty() && !standbys.anySuspected();
    carryOut(step, knowledge, mine.ballot(), me, proposals, now);
  }

  /** Until the record shows it, or this leadership is over. */
  private static boolean isOpen(Proposal change, LeaseView.Mine mine) {
    return change.by().equals(mine.ballot())
        && !(change.state() == State.CHOSEN && change.set().equals(mine.record().sync()));
  }

  private void carryOut(
      SyncStep step,
      NodeState knowledge,
      Ballot ballot,
      Incarnation me,
      Proposals proposals,
      Duration now) {
    switch (step) {
      case SyncStep.ProposeRecord(var set, _) -> {
        if (now.compareTo(notBefore) >= 0) {
          proposal = Optional.of(new Proposal(ballot, set, State.ASKED));
          proposals.propose(new RecordChange.Synchronise(set));
        }
      }
      case SyncStep.SetPostgres(var setting, _) -> bring(setting, me, now);
      case SyncStep.GiveUp(var setting, _) -> bring(setting, me, now);
      case SyncStep.Wait _ -> lookAfter(LOOK_SOON, now);
      case SyncStep.Nothing _ ->
          lookAfter(standbys.anySuspected() ? LOOK_SOON : pause(knowledge), now);
    }
  }

  private void bring(SyncSetting setting, Incarnation me, Duration now) {
    if (now.compareTo(notBefore) < 0) {
      return;
    }
    var value = StandbyNames.of(setting, me.node());
    work(
        now,
        () -> {
          var result = hand.bring(value);
          if (result instanceof SyncSettingRollout.Result.InForce(_, var proofs)
              && !proofs.isEmpty()) {
            LOG.debug(
                "synchronous_standby_names = '{}' is in effect ({})", value.format(), text(proofs));
          }
          return problem(result);
        });
  }

  private static String text(List<SyncSettingRollout.Proof> proofs) {
    return proofs.stream()
        .map(it -> "%s: %d ms".formatted(it.what(), it.took().toMillis()))
        .collect(Collectors.joining(", "));
  }

  private static Optional<String> problem(SyncSettingRollout.Result result) {
    return result instanceof SyncSettingRollout.Result.NotYet(var because)
        ? Optional.of(because)
        : Optional.empty();
  }

  /** In order, commits wait for chosen standbys: one that is gone has to be missed soon. */
  private static Duration pause(NodeState knowledge) {
    return knowledge.dynamic().synchronous().mode() == SyncMode.PRIORITY ? LOOK_SOON : LOOK_EVERY;
  }

  private void lookAfter(Duration pause, Duration now) {
    if (now.minus(lookedAt).compareTo(pause) >= 0) {
      work(now, () -> Optional.empty());
    }
  }

  /** The way to a new set is short and has many steps; where it stops, somebody may have to act. */
  private void log(SyncStep step, SyncMode mode, Incarnation me, Duration now) {
    if (!last.equals(Optional.of(step))) {
      last = Optional.of(step);
      lastSince = now;
      LOG.debug("synchronous replication: {}", SyncText.step(step, me.node()));
    }
    var rests =
        step instanceof SyncStep.Nothing
            || (step instanceof SyncStep.Wait && now.minus(lastSince).compareTo(SAY_AFTER) >= 0);
    var possible = hand.state().possible();
    if (!rests || possible.size() != 1) {
      return;
    }
    var setting = possible.getFirst().meaning(me);
    var text = SyncText.state(setting, me.node(), mode, step);
    if (!said.equals(text)) {
      said = text;
      LOG.atLevel(SyncText.level(setting, mode)).log("{}", text);
    }
  }

  // --- a standby --------------------------------------------------------------------------------

  /** So that a promotion does not have to wait for the checkpointer. */
  private void standby(NodeState knowledge, Duration now) {
    if (working || !knowledge.isSynchronous() || now.compareTo(notBefore) < 0) {
      return;
    }
    var goal = PrimaryNeeds.standbyNames(knowledge);
    var state = hand.state();
    if (!state.asked().sameAs(goal) || state.possible().size() > 1) {
      work(now, () -> problem(hand.prepareStandby(goal)));
    }
  }

  // --- threads ----------------------------------------------------------------------------------

  /** Afterwards it is looked what has become of it. */
  private void work(Duration now, Supplier<Optional<String>> job) {
    working = true;
    lookedAt = now;
    BlockingWork.start(
        "synchronous-setting",
        () -> {
          var problem = job.get();
          hand.look(now());
          return problem;
        },
        problem -> reports.accept(new Worked(problem)),
        e -> reports.accept(new Worked(Optional.of("unexpected error: " + e))));
  }

  private static Duration now() {
    return Duration.ofNanos(HostClock.bootNanos());
  }
}
