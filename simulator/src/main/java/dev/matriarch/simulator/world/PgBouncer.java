package dev.matriarch.simulator.world;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.pooler.PoolerRules;
import dev.matriarch.protocol.pooler.ReloadRules.Loaded;
import dev.matriarch.protocol.pooler.ReloadRules.Wanted;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.ClientMark;
import dev.matriarch.simulator.mutation.Mutation;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** The PgBouncer of one host, with the agent's files and script. All outlive the agent. */
final class PgBouncer {

  /** The hold file. */
  record Note(long hold, Duration deadline) {}

  Optional<Wanted> file = Optional.empty();
  Loaded loaded = Loaded.NOTHING;

  /** Counts the changes of the databases and login settings. */
  int revision;

  Optional<Note> note = Optional.empty();

  /** Whether the agent believes that it has a pause to end. */
  BooleanSupplier isAgentHolding = () -> false;

  private final Host host;
  private final World<?> world;
  private boolean pausedByAgent;
  private boolean pausedByOperator;
  private boolean expired;
  private long pauses;
  private long pausedAtUs;
  private long longestPauseUs;
  private long busyUntilUs;

  PgBouncer(Host host) {
    this.host = host;
    world = host.world;
  }

  boolean isPaused() {
    return pausedByAgent || pausedByOperator;
  }

  /** Whether no client is using a connection to PostgreSQL, or can get one. */
  boolean isDrained() {
    return isPaused() && world.time.nowUs() >= busyUntilUs;
  }

  /** Whether its last pause ended at the deadline. */
  boolean hasExpired() {
    return expired;
  }

  /** Since the last call. */
  long takeLongestPauseUs() {
    var longest = longestPauseUs;
    longestPauseUs = 0;
    return longest;
  }

  void prepare(Note written) {
    note = Optional.of(written);
    expired = false;
    if (world.mutation != Mutation.NO_RESUME_SCRIPT) {
      world.time.after(
          host.clock.untilUs(written.deadline(), world.time.nowUs()),
          () -> {
            if (note.equals(Optional.of(written))) {
              world.marks.reached(ClientMark.RESUMED_BY_THE_SCRIPT);
              resume();
            }
          });
    }
  }

  void pause() {
    pausedByAgent = true;
    pausedAtUs = world.time.nowUs();
    var thisPause = ++pauses;
    world.time.after(
        host.clock.untilUs(host.now().plus(PoolerRules.PAUSE_MAX), pausedAtUs),
        () ->
            Violation.require(
                !pausedByAgent || pauses != thisPause,
                () -> "PgBouncer on %s is left paused".formatted(host.id)));
  }

  void resume() {
    Violation.require(
        !pausedByOperator, () -> "%s ends an operator's pause of PgBouncer".formatted(host.id));
    if (pausedByAgent) {
      longestPauseUs = Math.max(longestPauseUs, world.time.nowUs() - pausedAtUs);
      expired = note.filter(it -> host.now().plusMillis(1).compareTo(it.deadline()) < 0).isEmpty();
    }
    pausedByAgent = false;
    note = Optional.empty();
  }

  void write(Endpoint primary) {
    file = Optional.of(new Wanted(primary, primary.format() + " " + revision));
  }

  void reload() {
    file.ifPresent(it -> loaded = new Loaded(Optional.of(it.primary()), it.checksum()));
  }

  boolean hasLoadedFile() {
    return file.map(Wanted::checksum).equals(Optional.of(loaded.checksum()));
  }

  void restart() {
    reload();
    pausedByAgent = false;
    pausedByOperator = false;
    busyUntilUs = 0;
  }

  /** Not during a hold: the agent cannot tell such a pause from its own. */
  void pauseByOperator(long forUs) {
    if (!isPaused() && note.isEmpty() && !isAgentHolding.getAsBoolean()) {
      pausedByOperator = true;
      world.time.after(forUs, () -> pausedByOperator = false);
    }
  }

  void runTransaction(long forUs) {
    if (!isPaused()) {
      busyUntilUs = world.time.nowUs() + forUs;
    }
  }
}
