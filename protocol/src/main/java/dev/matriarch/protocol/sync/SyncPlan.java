package dev.matriarch.protocol.sync;

import dev.matriarch.protocol.record.SyncSet;
import java.util.Optional;

/**
 * Plans the leader's next step in changing the synchronous set.
 *
 * <p>The record and PostgreSQL cannot change atomically, and the leader may fail in between. The
 * order therefore preserves {@link SyncGuarantee} after each step:
 *
 * <ul>
 *   <li>If the settings in use guarantee the new set, as when a member is added, the record changes
 *       first.
 *   <li>Otherwise, as when more copies are required, PostgreSQL changes first. The record follows
 *       once all processes use the setting and the earlier WAL is replicated.
 * </ul>
 *
 * <p>The planner keeps no state, so a restarted agent or a new leader can continue from any point.
 *
 * <p>For example, to replace b by c in {a, b} with two copies, the record first becomes {a, b, c}.
 * PostgreSQL then waits for c instead of b. Once c also has the earlier WAL, the record becomes {a,
 * c}. At every point, each commit is on two members of the recorded set.
 */
public final class SyncPlan {
  private final SyncPolicy policy;
  private final SyncView view;
  private final SyncView.Postgres postgres;
  private final SyncSetting recordSetting;

  private SyncPlan(SyncPolicy policy, SyncView view) {
    this.policy = policy;
    this.view = view;
    this.postgres = view.postgres();
    this.recordSetting =
        isKept(postgres.requested())
            ? postgres.requested()
            : policy.settingFor(view.record(), view.omitted());
  }

  /** A restarted agent does not know the sites yet, and trusts the setting that it finds. */
  private boolean isKept(SyncSetting setting) {
    return policy.requiresTwoSites()
        && setting.waitsFor().equals(view.record())
        && view.omitted().stream().noneMatch(view::isMember)
        && view.record().filter(policy.placement()::mayBeOnTwoSites).isPresent();
  }

  /** The next step toward the set that the policy calls for. */
  public static SyncStep next(SyncPolicy policy, SyncView view) {
    var step =
        view.proposed()
            ? new SyncStep.Wait("a change of the cluster record is in progress")
            : new SyncPlan(policy, view).next();
    // The wait would never end if no rollout is tracking the setting, so apply it again.
    return step instanceof SyncStep.Wait(var because) && !view.postgres().watched()
        ? new SyncStep.SetPostgres(view.postgres().requested(), because)
        : step;
  }

  private SyncStep next() {
    if (policy.mode() == SyncMode.OFF && view.record().isPresent()) {
      return new SyncStep.ProposeRecord(Optional.empty(), "synchronous mode is off");
    }
    if (view.record().isPresent() && !view.isMember(view.leader())) {
      return new SyncStep.Wait("the cluster record does not list this data directory yet");
    }
    if (!guaranteesRecord()) {
      return postgres.requested().equals(recordSetting)
          ? new SyncStep.Wait("the recorded setting is not in effect yet")
          : new SyncStep.SetPostgres(recordSetting, "the cluster record requires it");
    }
    if (policy.mode() != SyncMode.OFF && !IncarnationName.canName(view.leader().node())) {
      return new SyncStep.Wait(
          "'%s' is not a valid name for a synchronous standby. Use at most %d printable ASCII characters."
              .formatted(view.leader().node(), IncarnationName.NODE_MAX));
    }
    var wanted = SyncTarget.of(policy, view);
    if (wanted.isEmpty() || wanted.equals(view.record())) {
      return keepRecord(idleReason());
    }
    var next = practicable(next(wanted.get()));
    var recordFirst = SyncRoute.recordFirst(view.leader().node(), view.record(), next);
    if (!mayStart(next, recordFirst)) {
      return keepRecord(
          "%d of %d members are available; waiting for %d"
              .formatted(view.present(next), next.members().size(), needed(next)));
    }
    return recordFirst ? recordFirst(next) : postgresFirst(next);
  }

  /**
   * The next set on the route. In priority mode, Patroni promotes any member of the set without
   * comparing positions, so each member must then have every commit.
   */
  private SyncSet next(SyncSet wanted) {
    var leader = view.leader().node();
    if (policy.keepsStandby(view.record())) {
      return SyncRoute.nextWithStandby(
          leader, view.record().orElseThrow(), wanted, view::retentionRank);
    }
    return view.leader().isOfMember() && policy.mode() == SyncMode.PRIORITY && view.mayHavePatroni()
        ? SyncRoute.nextFullyReplicated(leader, view.record(), wanted)
        : SyncRoute.next(leader, view.record(), wanted, view::retentionRank);
  }

  /**
   * Where two sites are required, a set on one site blocks commits, and cannot be proven. The route
   * then passes through the leader alone, from where any set is one step away.
   */
  private SyncSet practicable(SyncSet next) {
    if (!policy.requiresTwoSites() || view.record().isEmpty()) {
      return next;
    }
    var leader = view.leader().node();
    var relied =
        SyncRoute.recordFirst(leader, view.record(), next)
            ? postgres.requested()
            : policy.settingFor(Optional.of(next));
    return relied instanceof SyncSetting.Held ? SyncRoute.alone(leader, view.record().get()) : next;
  }

  private String idleReason() {
    var waiting =
        recordSetting instanceof SyncSetting.Held
            || view.record().filter(it -> view.present(it) < it.copies()).isPresent();
    return waiting ? "commits are blocked until a synchronous standby is available" : "settled";
  }

  /** Whether every setting that PostgreSQL may be using guarantees the record. */
  private boolean guaranteesRecord() {
    return postgres.possible().stream()
        .allMatch(it -> it.guarantees(view.leader().node(), view.record()));
  }

  /**
   * Whether enough members of {@code next} are available for commits and for an election. If the
   * current set has too few as well, a record change that makes neither worse is allowed, but only
   * when no member's grace period is running. A new leader sees all standbys as missing at first,
   * and might otherwise keep exactly those that are lost.
   */
  private boolean mayStart(SyncSet next, boolean recordFirst) {
    return view.present(next) >= needed(next)
        || (recordFirst
            && view.standbys().stream().noneMatch(this::isAwaited)
            && view.record()
                .filter(it -> missing(next, next.copies()) <= missing(it, it.copies()))
                .filter(it -> missing(next, next.readQuorum()) <= missing(it, it.readQuorum()))
                .isPresent());
  }

  private boolean isAwaited(SyncView.Standby standby) {
    return view.isMember(standby.incarnation())
        && standby.mayReturn(view.now(), policy.gracePeriod());
  }

  private long missing(SyncSet set, int wanted) {
    return Math.max(0, wanted - view.present(set));
  }

  private static int needed(SyncSet set) {
    return Math.max(set.copies(), set.readQuorum());
  }

  private SyncStep recordFirst(SyncSet next) {
    var guaranteed =
        !postgres.inUse().isEmpty()
            && postgres.possible().stream()
                .allMatch(it ->
                    SyncRoute.recordFirst(view.leader().node(), it.asSet(view.record()), next));
    return guaranteed
        ? new SyncStep.ProposeRecord(Optional.of(next), "changing to " + text(next))
        : keepRecord("the current setting does not allow %s yet".formatted(text(next)));
  }

  private SyncStep postgresFirst(SyncSet next) {
    if (view.omitted().stream().anyMatch(next.members()::contains)) {
      return keepRecord("a standby has not replayed WAL of this timeline yet");
    }
    var setting = policy.settingFor(Optional.of(next));
    if (postgres.requested().equals(setting)) {
      if (!postgres.isInEffect(setting)) {
        return new SyncStep.Wait("%s is not in effect yet".formatted(text(next)));
      }
      return postgres.proven().equals(Optional.of(next))
          ? new SyncStep.ProposeRecord(Optional.of(next), text(next) + " is confirmed")
          : new SyncStep.Wait("earlier commits are not on %s yet".formatted(text(next)));
    }
    return postgres.isInEffect(postgres.requested())
        ? new SyncStep.SetPostgres(setting, "changing to " + text(next))
        : keepRecord("another setting is not in effect yet");
  }

  /** The step while the record stays unchanged: return PostgreSQL to the record's setting. */
  private SyncStep keepRecord(String because) {
    if (postgres.isInEffect(recordSetting)) {
      return view.record().equals(SyncTarget.of(policy, view))
          ? new SyncStep.Nothing(because)
          : new SyncStep.Wait(because);
    }
    if (postgres.requested().equals(recordSetting)) {
      return new SyncStep.Wait("the recorded setting is not in effect yet");
    }
    var proven =
        postgres.isInEffect(postgres.requested())
            && postgres.requested().waitsFor().equals(postgres.proven());
    return proven
        ? new SyncStep.SetPostgres(recordSetting, "the cluster record requires it")
        : new SyncStep.Abandon(recordSetting, because);
  }

  private static String text(SyncSet set) {
    return "%d copies on %d members".formatted(set.copies(), set.members().size());
  }
}
