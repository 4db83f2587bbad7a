package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.record.VoterState;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Holds back the effects and the view of each {@link ElectionStep} until its voter state is on
 * disk. The election keeps running meanwhile. A crash then loses only steps that nothing outside
 * has seen.
 *
 * <p>Heartbeats and their answers are the exception, so that a slow disk does not end a lease. A
 * restarted voter honors a grant because of the promise, the leader and the longest {@code ttl} in
 * its file. While no pending save changes these, a grant does not depend on the save.
 *
 * <p>Nothing waits for a save that only ends a fence. If it is lost, the restarted voter is fenced
 * again for a ballot that has already been won, and any later ballot needs a fence of its own.
 *
 * <p>For example, b promises term 5 to c, and its disk takes two seconds. The promise is held for
 * that time. If it were sent and b lost power, b could return without it and promise term 5 to a as
 * well.
 *
 * @param stallsAfter a member whose save takes this long cannot be the leader, because it could not
 *     replace a failed synchronous standby
 * @param durable the state on disk
 * @param writing the steps whose state is being written
 * @param waiting all later steps; only their last state will be written
 * @param since when a save last began or ended
 * @param lastTook the duration of the last completed save
 */
@RecordBuilder
public record SaveQueue(
    Duration stallsAfter,
    VoterState durable,
    Optional<Batch> writing,
    Optional<Batch> waiting,
    Duration since,
    Duration lastTook)
    implements SaveQueueBuilder.With {
  public static final Duration STALLS_AFTER = Duration.ofSeconds(30);

  private static final Duration REPORTED_FOR = Duration.ofMinutes(10);

  /** Further messages are dropped, as the network may drop them. */
  private static final int HELD_MAX = 200;

  /** Consecutive steps; {@code voter} and {@code view} are those of the last. */
  public record Batch(VoterState voter, List<ElectionEffect> effects, ElectionView view) {}

  /**
   * What the caller has to do next.
   *
   * @param write the state to save; report its completion with {@link #saved}
   * @param view what the rest of the agent may see
   */
  public record Output(
      SaveQueue queue,
      Optional<VoterState> write,
      List<ElectionEffect> effects,
      ElectionView view) {}

  public static SaveQueue of(VoterState durable, Duration stallsAfter) {
    return new SaveQueue(
        stallsAfter, durable, Optional.empty(), Optional.empty(), Duration.ZERO, Duration.ZERO);
  }

  /** The duration of the last save, or of the current one if that has already taken longer. */
  public Duration saveTime(Duration now) {
    return writing.isEmpty() ? lastTook : Collections.max(List.of(lastTook, now.minus(since)));
  }

  /**
   * For operators. The next save may be months away, so a slow one is reported only for a while.
   */
  public Duration recentSaveTime(Duration now) {
    var age = now.minus(since);
    if (writing.isPresent() && age.toSeconds() > lastTook.toSeconds()) {
      return Duration.ofSeconds(age.toSeconds());
    }
    return age.compareTo(REPORTED_FOR) < 0 ? lastTook : Duration.ZERO;
  }

  /**
   * The election has made a step.
   *
   * @param shown the view of the last output
   * @param current the view of the state after {@code step}
   */
  public Output stepped(ElectionStep step, ElectionView shown, ElectionView current, Duration now) {
    var last = waiting.or(() -> writing);
    var voter = step.save().or(() -> last.map(Batch::voter));
    if (voter.isEmpty()) {
      return new Output(this, Optional.empty(), step.effects(), current);
    }
    var isLater = waiting.isPresent() || (writing.isPresent() && step.save().isPresent());
    var held = new ArrayList<>((isLater ? waiting : writing).map(Batch::effects).orElse(List.of()));
    var passed = new ArrayList<ElectionEffect>();
    var isFree = !holdsBack(now) && onlyEndsFence(voter.get());
    for (var effect : step.effects()) {
      if (isFree
          || (effect instanceof ElectionEffect.Send(_, var message)
              && passes(message, voter.get(), now))) {
        passed.add(effect);
      } else if (effect instanceof ElectionEffect.Decided
          || (held.size() < HELD_MAX && !held.contains(effect))) {
        held.add(effect);
      }
    }
    var batch = Optional.of(new Batch(voter.get(), List.copyOf(held), current));
    var next =
        with()
            .writing(isLater ? writing : batch)
            .waiting(isLater ? batch : waiting)
            .since(writing.isPresent() ? since : now)
            .build();
    return new Output(
        next,
        writing.isEmpty() ? voter : Optional.empty(),
        passed,
        isFree ? current : next.visible(shown, now));
  }

  /** The state of the last {@link Output#write} is on disk. */
  public Output saved(Duration now) {
    var done = writing.orElseThrow();
    var next =
        new SaveQueue(stallsAfter, done.voter(), waiting, Optional.empty(), now, now.minus(since));
    if (waiting.isPresent() && !next.holdsBack(now)) {
      var rest = waiting.get();
      var released = Optional.of(new Batch(rest.voter(), List.of(), rest.view()));
      return new Output(
          new SaveQueue(stallsAfter, done.voter(), released, Optional.empty(), now, next.lastTook),
          Optional.of(rest.voter()),
          Stream.concat(done.effects().stream(), rest.effects().stream()).toList(),
          rest.view());
    }
    return new Output(
        next,
        waiting.map(Batch::voter),
        done.effects(),
        waiting.isEmpty() ? done.view() : next.visible(done.view(), now));
  }

  /** Whether steps have to wait for a save. */
  public boolean holdsBack(Duration now) {
    return waiting.isPresent()
        || isStalled(now)
        || writing.filter(it -> !onlyEndsFence(it.voter())).isPresent();
  }

  private boolean onlyEndsFence(VoterState unsaved) {
    return unsaved.equals(durable.fenced(false));
  }

  private boolean keepsLease(VoterState unsaved) {
    return unsaved.promised().equals(durable.promised())
        && unsaved.version().ballot().equals(durable.version().ballot())
        && unsaved.longestTtlMs() == durable.longestTtlMs();
  }

  private boolean passes(ElectionMessage message, VoterState unsaved, Duration now) {
    if (message instanceof ElectionMessage.PreVote it) {
      // Only a sign of life. But voters wait for a candidate that sends it, so its disk must first
      // have shown that it works.
      return it.round() == ElectionMessage.PreVote.INQUIRY && !savesOwnVote(unsaved);
    }
    if (message instanceof ElectionMessage.Prepare it) {
      // A repeated request does not wait for the candidate's own vote. It binds the candidate to
      // nothing, and the others would meanwhile start their own election.
      return writing.filter(batch -> batch.voter().promised().equals(it.ballot())).isPresent();
    }
    return keepsLease(unsaved)
        && (message instanceof ElectionMessage.Granted
            || (message instanceof ElectionMessage.Beat && !isStalled(now)));
  }

  private boolean savesOwnVote(VoterState unsaved) {
    var ballot = unsaved.promised();
    return ballot.candidate().equals(unsaved.node())
        && ballot.heirOf().isEmpty()
        && !ballot.equals(durable.promised());
  }

  private boolean isStalled(Duration now) {
    return writing.isPresent() && now.minus(since).compareTo(stallsAfter) >= 0;
  }

  /** During a save, only the renewal or the end of this member's lease changes the view. */
  private ElectionView visible(ElectionView shown, Duration now) {
    if (isStalled(now)) {
      return ElectionView.mute(shown);
    }
    if (!(shown.lease() instanceof LeaseView.Mine(var ballot, _, var record))) {
      return shown;
    }
    var newest = waiting.or(() -> writing).orElseThrow();
    if (!(newest.view().lease() instanceof LeaseView.Mine renewed)) {
      // A release may be among the held effects, so PostgreSQL must not start as primary again.
      return shown.withLease(new LeaseView.Vacant(Optional.of(record)), newest.view());
    }
    return renewed.ballot().equals(ballot) && keepsLease(newest.voter())
        ? shown.withLease(new LeaseView.Mine(ballot, renewed.until(), record), newest.view())
        : shown;
  }
}
