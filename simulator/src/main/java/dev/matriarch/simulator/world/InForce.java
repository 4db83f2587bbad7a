package dev.matriarch.simulator.world;

import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.sync.ActiveStandbyNames;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncSetting;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.List;
import java.util.Optional;

/**
 * The {@code synchronous_standby_names} of one server. A change reaches each of its processes at a
 * different time; the sequence of intermediate values is the agent's own.
 */
public final class InForce {
  /**
   * What commits wait for while processes use different values. A WAL sender applies the count of
   * its own value to all standbys that their own senders consider synchronous.
   *
   * @param awaited the smallest count of any value
   * @param inOrder whether priorities apply, which requires a single value
   * @param named the standbys that any value names
   */
  public record Waiting(int awaited, boolean inOrder, List<Incarnation> named) {}

  private final Host host;
  private StandbyNames names = StandbyNames.NONE;
  private ActiveStandbyNames values = ActiveStandbyNames.only(names, names);
  private Optional<Waiting> waiting = Optional.empty();
  private boolean wasSet;
  private long change;

  /** Where the WAL ended once all processes used the newest value. */
  private Optional<Long> sinceEnd = Optional.empty();

  InForce(Host host) {
    this.host = host;
  }

  /** Sets the value at once, on a server that is not a primary yet. */
  public void configured(StandbyNames next) {
    ask(next);
    use(ActiveStandbyNames.only(next, next));
  }

  void begun(long end) {
    configured(names);
    sinceEnd = Optional.of(end);
  }

  /** Changes the value gradually, on a running primary. */
  public void set(StandbyNames next) {
    if (!names.equals(next)) {
      ask(next);
      sinceEnd = Optional.empty();
      step(change);
      host.world.settingChanges(host);
    } else {
      sinceEnd = sinceEnd.flatMap(_ -> host.postgres.wal.map(Wal::end)); // a new marker
    }
  }

  private void ask(StandbyNames next) {
    names = next;
    wasSet |= next.count() > 0;
    change++;
    if (next.equals(StandbyNames.HOLD)) {
      host.world.marks.reached(Mark.COMMITS_HELD);
    }
  }

  private void step(long thisChange) {
    var world = host.world;
    var next = world.mutation == Mutation.VALUES_MIXED ? names : values.next(names);
    use(values.with(names, next));
    world.time.after(
        world.delayUs(30_000, 0.2, 800_000),
        () -> {
          if (thisChange != change) {
            return;
          }
          use(ActiveStandbyNames.only(names, next));
          if (values.isOnly(names)) {
            sinceEnd = host.postgres.wal.map(Wal::end);
          } else {
            world.marks.reached(Mark.ANOTHER_VALUE_BETWEEN);
            step(thisChange);
          }
        });
  }

  private void use(ActiveStandbyNames active) {
    values = active;
    var counting = active.values().stream().filter(it -> !it.sameAs(StandbyNames.HOLD)).toList();
    var named =
        counting.stream()
            .flatMap(it -> it.names().stream())
            .distinct()
            .flatMap(it -> IncarnationName.parse(it).stream())
            .toList();
    waiting =
        counting.stream()
            .map(StandbyNames::count)
            .min(Integer::compare)
            .map(least ->
                new Waiting(least, counting.size() == 1 && counting.getFirst().inOrder(), named));
  }

  /** The value that was asked for last. */
  public StandbyNames names() {
    return names;
  }

  /** The values that some process may still use; the newest last. */
  public List<StandbyNames> values() {
    return values.values();
  }

  public SyncSetting goal() {
    return names.meaning(new Incarnation(host.id, host.postgres.replication.incarnation));
  }

  boolean wasSet() {
    return wasSet;
  }

  Optional<Long> sinceEnd() {
    return sinceEnd;
  }

  boolean mayBeUnset() {
    return values.mayBeUnset();
  }

  /** Empty if all commits are held. */
  public Optional<Waiting> waiting() {
    return waiting;
  }
}
