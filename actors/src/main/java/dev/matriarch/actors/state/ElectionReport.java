package dev.matriarch.actors.state;

import dev.matriarch.actors.postgres.Observation;
import dev.matriarch.actors.postgres.Observation.Seen;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.node.WalFenceRules;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.WalSource;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.Hindrance;
import dev.matriarch.protocol.sync.SyncView;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * What the election gets to know of the local PostgreSQL.
 *
 * <p>Two rules: wherever PostgreSQL is, or may be about to become, a primary, the timeline is told;
 * and a position is told only of data that were seen to be there and have not been re-made since.
 */
public final class ElectionReport {
  private ElectionReport() {}

  /**
   * The picture.
   *
   * @param before what was told last
   */
  public static LocalPostgres of(
      NodeState knowledge, Tags tags, LocalPostgres before, Duration now) {
    var instance = knowledge.instance(now);
    var rebuilding = knowledge.work().busy().filter(Operation::remakesData).isPresent();
    var position = rebuilding ? Optional.<Position>empty() : position(knowledge, instance, before);
    // Data whose end is not known yet may be better or worse than the others'; no data are none.
    var able =
        tags.mayLead()
            && (instance instanceof Instance.Empty || (position.isPresent() && !instance.isDown()))
            && !knowledge.tasks().isStopping()
            && knowledge.postgres().endingSince().isEmpty()
            && !rebuilding
            && now.compareTo(knowledge.ableAfter()) >= 0
            && obstacle(knowledge, now).isEmpty();
    var primaryOn = primaryOn(knowledge, instance, before);
    return new LocalPostgres(
        able,
        hasData(instance, before),
        primaryOn,
        position,
        rebuilding ? Optional.empty() : systemIdentifier(instance, before),
        tags.failoverPriority(),
        knowledge.dynamic().maximumLagOnFailoverBytes(),
        replication(knowledge, instance, rebuilding),
        knowledge
            .election()
            .orders()
            .guardFor()
            .filter(_ -> primaryOn.isEmpty() || endsWithLease(knowledge, now)));
  }

  /** Why this node must not lead, whatever its data. */
  static Optional<String> obstacle(NodeState knowledge, Duration now) {
    return knowledge
        .guardian()
        .obstacle(knowledge.dynamic().ttl())
        .or(() -> knowledge.work().refusal(now));
  }

  private static boolean endsWithLease(NodeState knowledge, Duration now) {
    return knowledge.guardian().fence(now) instanceof HaView.GuardianDeadline.In(var left)
        && left.isPositive();
  }

  /** Why this node could not lead now, as far as nobody else can see it. */
  public static Ability ability(NodeState knowledge, Duration now) {
    var instance = knowledge.instance(now);
    var hindrances = EnumSet.noneOf(Hindrance.class);
    if (knowledge.tasks().isStopping() || knowledge.postgres().endingSince().isPresent()) {
      hindrances.add(Hindrance.STOPPING);
    }
    if (knowledge.work().busy().filter(Operation::remakesData).isPresent()) {
      hindrances.add(Hindrance.REBUILDING);
    } else if (instance instanceof Instance.Unusable) {
      hindrances.add(Hindrance.UNREADABLE);
    } else if (instance instanceof Instance.Stopped
        || instance instanceof Instance.Killed
        || instance instanceof Instance.Starting) {
      hindrances.add(Hindrance.UNKNOWN_POSITION);
    }
    if (now.compareTo(knowledge.ableAfter()) < 0) {
      hindrances.add(Hindrance.CRASHED);
    }
    if (knowledge.election().lease() instanceof LeaseView.Mute) {
      hindrances.add(Hindrance.MUTE);
    }
    return new Ability(
        hindrances,
        knowledge.election().orders().fenceFor().map(Ballot::toString),
        knowledge.writes().roomForWal(),
        obstacle(knowledge, now));
  }

  private static LocalPostgres.Replication replication(
      NodeState knowledge, Instance instance, boolean rebuilding) {
    var fenced =
        knowledge
            .election()
            .orders()
            .fenceFor()
            .filter(_ ->
                knowledge.isForeign(instance)
                    || WalFenceRules.isKept(
                        instance, knowledge.walFence().seal(), knowledge.work().busy()));
    var source =
        knowledge.work().busy().isEmpty() && instance instanceof Instance.Standby standby
            ? standby.source()
            : Optional.<WalSource>empty();
    return new LocalPostgres.Replication(
        rebuilding ? Optional.empty() : knowledge.postgres().incarnation(),
        fenced,
        source,
        knowledge.work().busy().isEmpty() && receives(knowledge),
        settings(knowledge, instance),
        waitsFor(knowledge, instance).flatMap(SyncView.Postgres::proven));
  }

  /**
   * What a leader's PostgreSQL sends after its agent has ended tells it from a host that is gone.
   */
  private static boolean receives(NodeState knowledge) {
    var recently = knowledge.dynamic().detection().suspicion().dividedBy(4);
    return knowledge.postgres().observed().map(Observation::seen).orElse(new Seen.NoData(false))
            instanceof Seen.Up(var status, _)
        && status.role() instanceof InstanceStatus.Standby standby
        && standby
            .walReceiver()
            .flatMap(InstanceStatus.WalReceiver::silence)
            .filter(it -> it.compareTo(recently) < 0)
            .isPresent();
  }

  private static Set<Optional<SyncSet>> settings(NodeState knowledge, Instance instance) {
    var all = new HashSet<Optional<SyncSet>>();
    waitsFor(knowledge, instance)
        .filter(it -> !it.inUse().isEmpty())
        .ifPresent(it -> {
          it.inUse().forEach(setting -> all.add(setting.waitsFor()));
          all.add(it.asked().waitsFor());
        });
    return all;
  }

  private static Optional<SyncView.Postgres> waitsFor(NodeState knowledge, Instance instance) {
    return knowledge.postgres().waitsFor().filter(_ -> instance instanceof Instance.Primary);
  }

  /** What cannot be read may be data all the same. */
  private static Optional<Boolean> hasData(Instance instance, LocalPostgres before) {
    return switch (instance) {
      case Instance.Absent _, Instance.Empty _ -> Optional.of(false);
      case Instance.Unseen _ -> before.hasData();
      case Instance.Unusable _,
          Instance.Stopped _,
          Instance.Killed _,
          Instance.Starting _,
          Instance.Promoting _,
          Instance.Primary _,
          Instance.Standby _,
          Instance.Silent _ ->
          Optional.of(true);
    };
  }

  private static Optional<Integer> primaryOn(
      NodeState knowledge, Instance instance, LocalPostgres before) {
    var becoming = knowledge.work().becoming();
    return switch (instance) {
      case Instance.Absent _,
          Instance.Empty _,
          Instance.Unusable _,
          Instance.Stopped _,
          Instance.Killed _,
          Instance.Standby _ ->
          becoming;
      case Instance.Primary(_, var position) -> becoming.or(() -> Optional.of(position.timeline()));
      case Instance.Promoting(var timeline) -> becoming.or(() -> Optional.of(timeline));
      case Instance.Starting(_, var primary) -> primary ? mayBe(knowledge, before) : becoming;
      case Instance.Silent(_, var primary, _) -> primary ? mayBe(knowledge, before) : becoming;
      case Instance.Unseen _ ->
          knowledge.postgres().wasPrimary() ? mayBe(knowledge, before) : becoming;
    };
  }

  private static Optional<Integer> mayBe(NodeState knowledge, LocalPostgres before) {
    return knowledge
        .work()
        .becoming()
        .or(before::primaryOn)
        .or(() -> Optional.of(knowledge.timeline()).filter(it -> it > 0));
  }

  private static Optional<Position> position(
      NodeState knowledge, Instance instance, LocalPostgres before) {
    var sealed = knowledge.isSynchronous() && knowledge.walFence().seal() != HaView.Seal.OPEN;
    return switch (instance) {
      case Instance.Absent _, Instance.Unusable _, Instance.Empty _, Instance.Killed _ ->
          Optional.empty();
      // Nothing but its last checkpoint is behind that, and nobody waits for it.
      case Instance.Stopped _ ->
          knowledge.postgres().shutDownAt().filter(_ -> knowledge.isSynchronous());
      case Instance.Primary(_, var position) -> Optional.of(position);
      // Without it nobody follows before the promotion is done.
      case Instance.Promoting _ ->
          before
              .position()
              .filter(_ -> !knowledge.isSynchronous() || knowledge.walFence().servesPromoting());
      // While sealed it is what was measured, or unknown: too little would hide what is there.
      case Instance.Unseen _, Instance.Starting _, Instance.Silent _ ->
          sealed ? knowledge.walFence().measured() : before.position();
      case Instance.Standby(_, var position, var read, _, _, _) ->
          sealed
              ? knowledge.walFence().measured()
              : Optional.of(position).filter(_ -> read || !knowledge.isSynchronous());
    };
  }

  private static Optional<String> systemIdentifier(Instance instance, LocalPostgres before) {
    return switch (instance) {
      case Instance.Absent _, Instance.Unusable _, Instance.Empty _ -> Optional.empty();
      case Instance.Unseen _,
          Instance.Killed _,
          Instance.Starting _,
          Instance.Promoting _,
          Instance.Silent _ ->
          before.systemIdentifier();
      case Instance.Stopped(var identifier, _, _) -> Optional.of(identifier);
      case Instance.Primary(var identifier, _) -> Optional.of(identifier);
      case Instance.Standby(var identifier, _, _, _, _, _) -> Optional.of(identifier);
    };
  }
}
