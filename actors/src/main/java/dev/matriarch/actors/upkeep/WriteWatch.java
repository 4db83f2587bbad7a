package dev.matriarch.actors.upkeep;

import dev.matriarch.actors.postgres.Observation;
import dev.matriarch.actors.postgres.Observation.Seen;
import dev.matriarch.actors.postgres.sql.WalSpace;
import dev.matriarch.actors.postgres.sql.WriteProbe;
import dev.matriarch.actors.postgres.sql.WriteProbe.Answer;
import dev.matriarch.actors.state.NodeState;
import dev.matriarch.actors.state.WriteHealth;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.WritePathVerdict;
import dev.matriarch.protocol.node.writepath.Downtime;
import dev.matriarch.protocol.node.writepath.RecentStandbys;
import dev.matriarch.protocol.node.writepath.WritePathRules;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.WalDiskState;
import dev.matriarch.protocol.postgres.WritePath;
import dev.matriarch.protocol.postgres.WritePath.Fault;
import dev.matriarch.protocol.status.WritePathStatus;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches whether the local primary commits, and whether there is room for its WAL, by one attempt
 * at a time. What that means is for {@link WritePathRules} to say. Touched by the supervisor only.
 */
public final class WriteWatch {
  private static final Logger LOG = LoggerFactory.getLogger(WriteWatch.class);
  private static final Duration TRY_AT_LEAST_EVERY = Duration.ofSeconds(2);
  private static final Duration TRY_AT_MOST_EVERY = Duration.ofMillis(200);
  private static final Duration ATTEMPT_AT_LEAST = Duration.ofMinutes(1);

  /** Time that the agent did not run through says nothing about PostgreSQL. */
  private static final Duration STEP_MAX = Duration.ofSeconds(1);

  /** Attempts that take no longer are not worth a word. */
  private static final Duration SHORT = Duration.ofMillis(500);

  private static final String ENDING =
      "PostgreSQL received a shutdown request from outside the agent";

  /** What was seen. */
  public sealed interface Report {
    /**
     * An attempt has ended.
     *
     * @param number of the attempt
     */
    record Tried(long number, Answer answer) implements Report {}

    record Load(boolean waitsForCpu) implements Report {}

    record Measured(Optional<WalSpace> space) implements Report {}
  }

  private record Trouble(Fault fault, String why) {}

  private final WriteAttempts attempts;
  private final DiskWatch disk;
  private long number;
  private boolean trying;
  private Duration triedAt = Duration.ZERO;
  private boolean waitsForCpu;

  /** Empty while a check is in progress. */
  private Optional<Duration> nextLoadCheckAt = Optional.of(Duration.ZERO);

  /** Of the current attempt; empty until its connection is open. */
  private volatile OptionalInt backend = OptionalInt.empty();

  private Duration nextTryAt = Duration.ZERO;
  private Duration writtenAt = Duration.ZERO;
  private Duration lookedAt = Duration.ZERO;

  /** For how long attempts have not succeeded. */
  private Duration failingFor = Duration.ZERO;

  /** From the last success until they began. */
  private Duration untriedFor = Duration.ZERO;

  private boolean wasWell;
  private Optional<Duration> endingFor = Optional.empty();
  private Duration failedBefore = Duration.ZERO;
  private boolean refused;
  private boolean warned;
  private Optional<Trouble> trouble = Optional.empty();
  private Optional<Lsn> flushed = Optional.empty();

  private RecentStandbys streamers = RecentStandbys.NONE;

  /** How much WAL each of them had flushed, by {@code pg_stat_replication}. */
  private final Map<NodeId, Lsn> confirmed = new HashMap<>();

  /** Where the WAL ended when that was last seen. */
  private Optional<Lsn> end = Optional.empty();

  private Optional<Duration> ledSince = Optional.empty();

  private Downtime downtime = Downtime.NONE;

  private Optional<WritePathVerdict> leaving = Optional.empty();

  /**
   * Looks at nothing yet.
   *
   * @param attempts whose reports are handed to {@link #done}
   */
  public WriteWatch(WriteAttempts attempts) {
    this.attempts = attempts;
    disk = new DiskWatch(attempts);
  }

  /** Whether there is nothing to be looked at more often than usual. */
  public boolean isCalm() {
    return trouble.isEmpty() && endingFor.isEmpty() && failingFor.compareTo(SHORT) < 0;
  }

  /** Begins what is due, and lets {@code knowledge} know how things stand. */
  public void look(NodeState knowledge, Duration now) {
    var timeout = knowledge.dynamic().commitTimeout();
    var leads = knowledge.election().lease() instanceof LeaseView.Mine;
    ledSince = leads ? ledSince.or(() -> Optional.of(now)) : Optional.empty();
    var instance = knowledge.instance(now);
    // One that is not seen may have ended: to ask beforehand costs nothing.
    disk.look(instance.isDown() || instance instanceof Instance.Unseen, now);
    remember(knowledge, instance, leads, now);
    var step = now.minus(lookedAt);
    lookedAt = now;
    var primary =
        instance instanceof Instance.Primary
            || (instance instanceof Instance.Silent(_, var asPrimary, _) && asPrimary);
    endingFor =
        knowledge
            .postgres()
            .endingSince()
            .filter(_ -> leads && instance.runsAsPrimary())
            .map(now::minus);
    down(knowledge, instance, now);
    if (!leads || (knowledge.work().busy().isEmpty() && !primary)) {
      forget();
    } else if (timeout.isPositive()
        && endingFor.isEmpty()
        && knowledge.work().busy().isEmpty()
        && !knowledge.tasks().isStopping()
        && !knowledge.awaitsFirstStandby(now)
        && knowledge.tasks().handover().isEmpty()) {
      checkLoadIfSlow(knowledge, now);
      if (!isOverloaded()) {
        count(step.compareTo(STEP_MAX) < 0 ? step : STEP_MAX);
      }
      warn(timeout);
      seen(knowledge);
      tryIfDue(timeout, now);
    }
    var verdict = leads ? verdict(knowledge, instance, now) : new WritePathVerdict.Fine();
    leaving = leads ? leaving : Optional.empty();
    knowledge.writesAre(
        new WriteHealth(
            verdict, status(verdict), disk.isRoomy(), downtime.room() == WalDiskState.NONE));
  }

  private void down(NodeState knowledge, Instance instance, Duration now) {
    var before = downtime;
    downtime =
        before.after(
            knowledge.election().lease(), instance, knowledge.work().busy(), disk.room(now), now);
    if (before.hasRoomAgain(downtime.room())) {
      knowledge.hasRoomAgain();
    }
  }

  private void remember(NodeState knowledge, Instance instance, boolean leads, Duration now) {
    if (!leads) {
      streamers = RecentStandbys.NONE;
      confirmed.clear();
      end = Optional.empty();
      return;
    }
    end = knowledge.postgres().observed().flatMap(Observation::flushed).or(() -> end);
    var streaming = new HashSet<>(knowledge.members().streaming());
    if (knowledge.postgres().observed().map(Observation::seen).orElse(null)
        instanceof Seen.Up(var status, _)) {
      for (var sender : status.walSenders()) {
        knowledge
            .members()
            .servedBy(sender)
            .ifPresent(node -> {
              streaming.add(node);
              sender.flushed().ifPresent(it -> confirmed.put(node, it));
            });
      }
    }
    streamers = streamers.after(streaming, instance instanceof Instance.Primary, now);
    confirmed.keySet().retainAll(streamers.nodes());
  }

  /**
   * A server that waits for a CPU has not failed, and its load would follow a failover. An attempt
   * that has run out of patience is a failure even so.
   */
  private boolean isOverloaded() {
    return trying && trouble.isEmpty() && waitsForCpu;
  }

  private void checkLoadIfSlow(NodeState knowledge, Duration now) {
    var age = now.minus(triedAt);
    var postmaster = knowledge.postgres().observed().flatMap(Observation::postmaster);
    if (trying
        && age.compareTo(SHORT) >= 0
        && postmaster.isPresent()
        && nextLoadCheckAt.filter(it -> now.compareTo(it) >= 0).isPresent()) {
      nextLoadCheckAt = Optional.empty();
      attempts.checkLoad(postmaster.get(), backend, age);
    }
  }

  private WriteProbe.Stage stage() {
    return backend.isPresent() ? WriteProbe.Stage.COMMITTING : WriteProbe.Stage.CONNECTING;
  }

  private void count(Duration step) {
    if (trying || (trouble.isPresent() && !refused)) {
      failingFor = failingFor.plus(step);
    } else if (wasWell) {
      untriedFor = untriedFor.plus(step);
    }
  }

  /** Since the last success; an attempt that has only just begun says nothing yet. */
  private Duration notCommittedFor() {
    return failingFor.compareTo(SHORT) < 0 ? failingFor : failingFor.plus(untriedFor);
  }

  /** Early enough for somebody to look, and late enough to be no noise. */
  private void warn(Duration timeout) {
    if (!warned && notCommittedFor().compareTo(timeout.dividedBy(2)) >= 0) {
      warned = true;
      LOG.warn("no commit has succeeded for {} ms: {}", notCommittedFor().toMillis(), because());
    }
  }

  /** Nobody is let in to try, and others' commits are seen to reach the disk. */
  private void seen(NodeState knowledge) {
    var before = flushed;
    if (refused && before.isPresent()) {
      knowledge
          .postgres()
          .observed()
          .flatMap(Observation::flushed)
          .filter(it -> it.compareTo(before.get()) > 0)
          .ifPresent(this::well);
    }
  }

  private void well(Lsn onDisk) {
    if (warned) {
      LOG.info("commits are succeeding again");
    }
    warned = false;
    wasWell = true;
    untriedFor = Duration.ZERO;
    failingFor = Duration.ZERO;
    trouble = Optional.empty();
    flushed = Optional.of(onDisk);
  }

  /** What an attempt that is under way will say is of another time. */
  private void forget() {
    number++;
    trying = false;
    refused = false;
    warned = false;
    wasWell = false;
    untriedFor = Duration.ZERO;
    failingFor = Duration.ZERO;
    trouble = Optional.empty();
    flushed = Optional.empty();
    writtenAt = Duration.ZERO;
  }

  private void tryIfDue(Duration timeout, Duration now) {
    if (trying || now.compareTo(nextTryAt) < 0) {
      return;
    }
    trying = true;
    triedAt = now;
    waitsForCpu = false;
    backend = OptionalInt.empty();
    failedBefore = failingFor;
    nextTryAt = now.plus(tryEvery(timeout));
    var patience = timeout.multipliedBy(6);
    attempts.begin(
        new WriteAttempts.Commit(
            number,
            patience.compareTo(ATTEMPT_AT_LEAST) > 0 ? patience : ATTEMPT_AT_LEAST,
            flushed,
            now.minus(writtenAt).compareTo(timeout) >= 0 || trouble.isPresent(),
            it -> backend = OptionalInt.of(it)));
  }

  private static Duration tryEvery(Duration timeout) {
    var often = timeout.dividedBy(5);
    var notTooRarely = often.compareTo(TRY_AT_LEAST_EVERY) < 0 ? often : TRY_AT_LEAST_EVERY;
    return notTooRarely.compareTo(TRY_AT_MOST_EVERY) > 0 ? notTooRarely : TRY_AT_MOST_EVERY;
  }

  public void done(Report report, Duration now) {
    switch (report) {
      case Report.Load(var waits) -> {
        waitsForCpu = waits;
        nextLoadCheckAt = Optional.of(now.plus(SHORT));
      }
      case Report.Measured(var found) -> disk.measured(found);
      case Report.Tried(var of, var answer) -> {
        if (of == number) {
          trying = false;
          tried(answer, now);
        }
      }
    }
  }

  private void tried(Answer answer, Duration now) {
    refused = false;
    switch (answer) {
      case Answer.Written(var onDisk) -> {
        writtenAt = now;
        well(onDisk);
      }
      case Answer.Idle(var onDisk) -> well(onDisk);
      case Answer.NotServing _ -> forget();
      case Answer.Refused(var why) -> {
        refused = true;
        failingFor = failedBefore;
        wasWell = false;
        untriedFor = trouble.isPresent() ? untriedFor : Duration.ZERO;
        LOG.debug("could not determine whether commits succeed: {}", why);
      }
      case Answer.Failed(var fault, var why) -> {
        var found = Optional.of(new Trouble(fault, why));
        trouble = found;
      }
    }
  }

  // --- what it means ----------------------------------------------------------------------------

  /** What was decided holds until PostgreSQL is down: it must not start again in between. */
  private WritePathVerdict verdict(NodeState knowledge, Instance instance, Duration now) {
    var down = !(instance instanceof Instance.Primary);
    if (leaving.isPresent() && (down || knowledge.work().busy().isPresent())) {
      return leaving.get();
    }
    var verdict = WritePathRules.judge(view(knowledge, instance, now));
    leaving = Optional.of(verdict).filter(it -> it instanceof WritePathVerdict.Leave);
    return verdict;
  }

  private WritePathRules.View view(NodeState knowledge, Instance instance, Duration now) {
    var dynamic = knowledge.dynamic();
    var successor = successor(knowledge, false);
    var startTimeout =
        WritePathRules.startTimeout(
            dynamic.primaryStartTimeout(),
            knowledge.isSynchronous(),
            handsOverFaster(knowledge, instance, successor));
    return new WritePathRules.View(
        dynamic.commitTimeout(),
        dynamic.pause(),
        dynamic.onDiskFull(),
        dynamic.diskFullLeadsAtLeast(),
        path(),
        downtime.room(),
        knowledge.crashes(),
        downtime.lasting(instance, knowledge.work().busy(), now),
        startTimeout,
        now.minus(ledSince.orElse(now)),
        successor,
        successor(knowledge, true));
  }

  private boolean handsOverFaster(
      NodeState knowledge, Instance instance, Optional<NodeId> successor) {
    var sync = knowledge.election().lease().known().flatMap(it -> it.sync());
    return sync.isPresent()
        && successor
            .flatMap(knowledge.members()::of)
            .filter(it ->
                WritePathRules.handsOverFaster(
                    instance,
                    knowledge.work().busy(),
                    downtime.room(),
                    sync.get(),
                    streamers.nodes(),
                    it.toReplay()))
            .isPresent();
  }

  private WritePath path() {
    if (endingFor.filter(it -> it.compareTo(notCommittedFor()) >= 0).isPresent()) {
      return new WritePath.Failing(Fault.ENDING, endingFor.get(), ENDING);
    }
    return failingFor.isZero()
        ? new WritePath.Unknown()
        : new WritePath.Failing(
            trouble.map(Trouble::fault).orElseGet(() -> stage().fault()),
            notCommittedFor(),
            because());
  }

  private String because() {
    return trouble.map(Trouble::why).orElseGet(() -> stage().text());
  }

  private Optional<NodeId> successor(NodeState knowledge, boolean room) {
    if (knowledge.election().storeFull()) {
      return Optional.empty();
    }
    return WritePathRules.successor(
        knowledge.members().all().values(),
        new WritePathRules.Wanted(
            knowledge.self(),
            end,
            streamers.nodes(),
            confirmed,
            knowledge.election().lease().known().flatMap(it -> it.sync()),
            knowledge.dynamic().maximumLagOnFailoverBytes(),
            room));
  }

  private WritePathStatus status(WritePathVerdict verdict) {
    var said =
        switch (verdict) {
          case WritePathVerdict.Fine() ->
              isCalm()
                  ? Optional.<String>empty()
                  : Optional.of(endingFor.map(WriteWatch::endingText).orElseGet(this::failingText));
          case WritePathVerdict.Look _ -> Optional.<String>empty();
          case WritePathVerdict.Endure(var because) -> Optional.of(because);
          case WritePathVerdict.Restart(var because) -> Optional.of(because);
          case WritePathVerdict.Leave(var to, var because, _) ->
              Optional.of("%s; stepping down in favor of %s".formatted(because, to));
        };
    return new WritePathStatus(isCalm() ? Duration.ZERO : notCommittedFor(), said);
  }

  private String failingText() {
    return "no commit has succeeded for %d s: %s".formatted(seconds(notCommittedFor()), because());
  }

  private static String endingText(Duration lasting) {
    return "no connection was accepted for %d s: %s".formatted(seconds(lasting), ENDING);
  }

  /** Rounded: the other members are told of each change. */
  private static long seconds(Duration lasting) {
    return lasting.plusMillis(500).toSeconds();
  }
}
