package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdKey;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.KeyLease;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.Program;
import dev.matriarch.simulator.mark.EtcdMark;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Simulates etcd as clients see it: three servers behind an unreliable network. One may be a
 * deposed leader that has not noticed.
 */
final class EtcdService {
  static final int SERVERS = 3;
  static final EtcdWrite.Outcome FULL = new EtcdWrite.Outcome.Full("its database is full");
  private static final long TIMEOUT_US = 1_000_000;

  final EtcdModel model = new EtcdModel();

  /** Whether it rejects new leases, and every write that does more than delete. */
  boolean full;

  private final EtcdWorld world;
  private final Set<EtcdHost> notified = new HashSet<>();
  private Optional<Integer> deposed = Optional.empty();
  private Map<Long, Duration> endsByDeposed = Map.of();
  private int leader;
  private long silentUntilUs;
  private long notifiedRevision;

  EtcdService(EtcdWorld world) {
    this.world = world;
  }

  Duration now() {
    return Duration.ofNanos(world.time.nowUs() * 1000);
  }

  void begin() {
    model.expire(now());
    fireWatches();
    world.time.after((long) world.dice.of(20_000, 50_000, 300_000), this::begin);
  }

  void read(EtcdHost from, Program program, Consumer<Optional<EtcdKeys>> answer) {
    call(
        from,
        program,
        isDeposed -> isDeposed ? Optional.empty() : Optional.of(model.keys()),
        answer);
  }

  /** An answer without a lease means that etcd is full. */
  void grant(
      EtcdHost from, Program program, Duration ttl, Consumer<Optional<Optional<KeyLease>>> answer) {
    call(
        from,
        program,
        isDeposed ->
            isDeposed
                ? Optional.empty()
                : Optional.of(full ? Optional.empty() : Optional.of(model.grant(ttl, now()))),
        answer);
  }

  /** A deposed leader confirms the renewal without any effect on the lease. */
  void keepAlive(
      EtcdHost from,
      Program program,
      long lease,
      Duration ttl,
      Consumer<Optional<Optional<KeyLease>>> answer) {
    call(
        from,
        program,
        isDeposed -> {
          if (!isDeposed) {
            return Optional.of(model.keepAlive(lease, now()));
          }
          if (!endsByDeposed.containsKey(lease)) {
            return Optional.empty();
          }
          world.marks.reached(EtcdMark.RENEWED_BY_A_DEPOSED_LEADER);
          return Optional.of(Optional.of(new KeyLease(lease, ttl, model.keys().raftTerm() - 1)));
        },
        answer);
  }

  void write(EtcdHost from, Program program, EtcdWrite write, Consumer<EtcdWrite.Outcome> answer) {
    this.<EtcdWrite.Outcome>call(
        from,
        program,
        isDeposed -> isDeposed ? Optional.empty() : Optional.of(written(from, write)),
        it -> answer.accept(it.orElseGet(() -> new EtcdWrite.Outcome.Unknown("no answer"))));
  }

  private EtcdWrite.Outcome written(EtcdHost from, EtcdWrite write) {
    if (full && !write.changes().stream().allMatch(EtcdChange.Delete.class::isInstance)) {
      return FULL;
    }
    var order = model.keys().failover().value();
    var outcome = model.write(write);
    var isTaken =
        write.conditions().contains(new EtcdWrite.Condition.Unmodified(EtcdKey.LEADER, 0))
            && write.changes().stream().anyMatch(EtcdChange.PutLeader.class::isInstance);
    if (isTaken && outcome instanceof EtcdWrite.Outcome.Done) {
      var isForced = order.filter(it -> it.leader().isEmpty()).flatMap(FailoverKey::member);
      world.referee.commits.taken(from, isForced.equals(Optional.of(from.id)));
    }
    return outcome;
  }

  /**
   * Sends a request over the simulated network.
   *
   * @param there runs on the server, and is told whether that is the deposed leader; empty for no
   *     response
   * @param told receives the response; empty after a timeout, when the request may still arrive
   */
  <T> void call(
      EtcdHost from,
      Program program,
      Function<Boolean, Optional<T>> there,
      Consumer<Optional<T>> told) {
    var lives = program.stillLives();
    Consumer<Optional<T>> answer =
        it -> {
          if (lives.getAsBoolean()) {
            told.accept(it);
          }
        };
    var sentUs = world.time.nowUs();
    var server = from.server();
    var link = world.dice.stream("etcd").stream(from.id.value());
    var needs = delay(link);
    var isLost = from.cutOff || isLost(link);
    if (isLost || needs >= TIMEOUT_US) {
      program.later(TIMEOUT_US, () -> unanswered(from, answer));
    }
    if (isLost) {
      return;
    }
    world.time.after(
        needs,
        () -> {
          var result =
              isSilent() ? Optional.<T>empty() : there.apply(deposed.equals(Optional.of(server)));
          fireWatches();
          if (needs >= TIMEOUT_US) {
            world.marks.reached(EtcdMark.REQUEST_CAME_LATE);
            return;
          }
          var left = sentUs + TIMEOUT_US - world.time.nowUs();
          var back = delay(link);
          if (result.isPresent() && back < left && !from.cutOff && !isLost(link)) {
            program.later(back, () -> answer.accept(result));
          } else {
            result.ifPresent(_ -> world.marks.reached(EtcdMark.ANSWER_LOST));
            program.later(left, () -> unanswered(from, answer));
          }
        });
  }

  private static <T> void unanswered(EtcdHost from, Consumer<Optional<T>> answer) {
    from.switchServer();
    answer.accept(Optional.empty());
  }

  private boolean isLost(Dice dice) {
    return world.injectsFaults && dice.hits(world.setup.lost());
  }

  private long delay(Dice dice) {
    if (!world.injectsFaults || !dice.hits(0.1)) {
      return dice.between(500, 10_000);
    }
    return dice.hits(world.setup.late())
        ? dice.between(1_000_000, 9_000_000)
        : dice.between(10_000, 950_000);
  }

  /** Fires the watches, sometimes seconds late. */
  private void fireWatches() {
    if (model.revision() == notifiedRevision) {
      return;
    }
    notifiedRevision = model.revision();
    for (var host : world.hosts()) {
      if (notified.add(host)) {
        var late = world.injectsFaults && world.dice.hits(0.05);
        world.time.after(
            late ? world.dice.between(200_000, 4_000_000) : world.dice.between(1_000, 20_000),
            () -> {
              notified.remove(host);
              if (!host.cutOff && !isSilent()) {
                host.agent.watchFired();
              }
            });
      }
    }
  }

  private boolean isSilent() {
    return world.time.nowUs() < silentUntilUs;
  }

  void silent(long forUs) {
    world.marks.reached(EtcdMark.STORE_SILENT);
    silentUntilUs = Math.max(silentUntilUs, world.time.nowUs() + forUs);
  }

  void heals() {
    silentUntilUs = 0;
    notices();
  }

  /** The leader stalls, and another one is elected. */
  void deposes(long forUs) {
    if (deposed.isPresent()) {
      return;
    }
    deposed = Optional.of(leader);
    endsByDeposed = new HashMap<>(model.ends());
    leader = (leader + 1) % SERVERS;
    model.elected(now());
    world.time.after(forUs, this::notices);
  }

  /**
   * The deposed leader steps down. It may first revoke leases that have expired by its own timers.
   */
  private void notices() {
    if (deposed.isEmpty()) {
      return;
    }
    deposed = Optional.empty();
    endsByDeposed.forEach((lease, end) -> {
      if (world.setup.forgets()
          && world.injectsFaults
          && end.compareTo(now()) < 0
          && model.ends().containsKey(lease)
          && world.dice.hits(0.5)) {
        world.marks.reached(EtcdMark.RENEWED_LEASE_REVOKED);
        model.revoke(lease);
      }
    });
    fireWatches();
  }
}
