package dev.matriarch.upgrade;

import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import dev.matriarch.protocol.upgrade.UpgradePolicy;
import dev.matriarch.protocol.upgrade.UpgradeState;
import dev.matriarch.replacement.MemberFacts;
import dev.matriarch.replacement.PeerCall;
import dev.matriarch.replacement.StepFailure;
import dev.matriarch.replacement.UpgradeLinks;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;

/** The leader's check of an upgrade. It names all problems at once, and changes nothing. */
record ClusterCheck(
    PostgresHost host, UpgradeLinks links, UpgradePlan plan, Consumer<String> activity) {

  private static final int SAMPLE_PARTS = 15;
  private static final Duration RESPONSE = Duration.ofSeconds(10);
  private static final Duration MEMBER_CHECK = Duration.ofMinutes(10);

  private static final String UNLOGGED =
      "SELECT format('%I.%s', current_database(), oid::regclass) FROM pg_class WHERE relpersistence"
          + " = 'u' AND relkind = 'r'";

  /** What pg_upgrade refuses, and what the rehearsal cannot show. */
  private static final String STATE =
      """
      SELECT format('the transaction %L is prepared. Commit it, or roll it back.', gid) FROM pg_prepared_xacts
      UNION ALL
      SELECT format('the database %I is invalid or does not allow connections. Allow them, or drop it.', datname)
      FROM pg_database WHERE datname <> 'template0' AND (NOT datallowconn OR datconnlimit = -2)
      UNION ALL
      SELECT 'template0 allows connections. Disallow them.' FROM pg_database WHERE datname = 'template0' AND datallowconn
      UNION ALL
      SELECT 'WAL archiving fails. Repair it first.' FROM pg_stat_archiver
      WHERE current_setting('archive_mode') <> 'off' AND last_failed_time > coalesce(last_archived_time, '-infinity')
      """;

  /** Returns the state {@code CHECKED}, or {@code FAILED}. */
  UpgradeState run() throws IOException, SQLException, InterruptedException {
    var view = links.cluster().view();
    var problems = new ArrayList<>(UpgradePolicy.problems(view, plan));
    var notes = new ArrayList<String>();
    var next = new ServerTraits(plan.to());
    next.untested().ifPresent(notes::add);
    if (next.defaultLocks() > new ServerTraits(plan.from()).defaultLocks()
        && view.settings().parameters().containsKey("max_locks_per_transaction")) {
      notes.add(
          "PostgreSQL %d needs twice the max_locks_per_transaction for the same number of locks. Consider raising it first."
              .formatted(plan.to()));
    }
    problems.addAll(ServerFacts.query(host, STATE));
    var lacksLinks = UpgradePolicy.keepProblem(view, plan).isPresent();
    MemberFacts.unlinkable(host, links)
        .forEach((member, reason) ->
            (lacksLinks || plan.linked().contains(member) ? problems : notes)
                .add("%s cannot link its table files: %s".formatted(member, reason)));
    var consumers = new LogicalConsumers(host, plan);
    var subscriptions = new SubscriptionCheck(host, plan);
    problems.addAll(subscriptions.problems());
    var logical = new Names();
    consumers.lost().forEach(logical::add);
    subscriptions.lost().forEach(logical::add);
    if (!logical.isEmpty()) {
      var loss =
          "Logical replication loses its state in an upgrade from PostgreSQL %d, and must be synchronized again: %s."
              .formatted(plan.from(), logical);
      if (plan.options().losesLogical()) {
        notes.add(loss);
      } else {
        problems.add(loss + " Use --lose-logical to accept that.");
      }
    }
    var drain = consumers.check(problems, notes);
    var unlogged = new Names();
    ServerFacts.scanAllDatabases(host, UNLOGGED, unlogged::add);
    if (!unlogged.isEmpty()) {
      notes.add("Unlogged tables will be empty, as after a switchover: %s.".formatted(unlogged));
    }
    activity.accept("trying PostgreSQL %d on each member".formatted(plan.to()));
    var failures = checkMembers(view);
    failures.forEach(
        (member, reasons) -> reasons.lines().forEach(it -> problems.add(member + ": " + it)));
    if (!failures.containsKey(plan.owner())) {
      rehearse(
          drain,
          plan.linked().stream().filter(it -> !failures.containsKey(it)).toList(),
          problems,
          notes);
    }
    return new UpgradeState(
        plan,
        problems.isEmpty() ? UpgradeState.Step.CHECKED : UpgradeState.Step.FAILED,
        notes,
        problems);
  }

  private SortedMap<NodeId, String> checkMembers(NodeView view)
      throws SQLException, InterruptedException {
    var plugins = Optional.of(new LogicalConsumers(host, plan).plugins());
    var reachable =
        view.allMembers().stream().filter(it -> view.statusIfReachable(it).isPresent()).toList();
    try (var checks =
        UpgradeLinks.Parallel.start(
            reachable,
            member -> {
              var _ = links.call(member, new PeerCall.Status(), RESPONSE);
              var _ = links.call(member, new PeerCall.Check(plan, plugins), MEMBER_CHECK);
            })) {
      return checks.failures();
    }
  }

  private void rehearse(
      Duration drain, List<NodeId> standbys, List<String> problems, List<String> notes)
      throws IOException, SQLException, InterruptedException {
    activity.accept("rehearsing the upgrade on a copy of the schema");
    try {
      var estimate = new UpgradeTrial(host, plan, notes::add).run();
      var seconds =
          seconds(estimate.total().plus(drain).plus(sending(standbys, estimate.parcelBytes())));
      var objects =
          estimate.largeObjects().isZero()
              ? ""
              : ", and needs about %d s more for large objects"
                  .formatted(seconds(estimate.largeObjects()));
      notes.addFirst(
          "pg_upgrade took %d s in the rehearsal%s. Writes pause for about %d s, plus a restart of PostgreSQL."
              .formatted(seconds(estimate.schema()), objects, seconds));
      if (seconds > plan.options().maxOutageSeconds()) {
        problems.add("the upgrade needs about %d s. Raise --max-outage.".formatted(seconds));
      }
    } catch (StepFailure e) {
      problems.add("in the rehearsal, " + StepFailure.reason(e));
    }
  }

  /** To the slowest standby, by the median of a few parts. */
  private Duration sending(List<NodeId> standbys, long bytes)
      throws IOException, SQLException, InterruptedException {
    var content = Base64.getEncoder().encodeToString(new byte[Conversion.PART_BYTES]);
    var medians = new ArrayList<>(List.of(Duration.ZERO));
    for (var standby : standbys) {
      var times = new ArrayList<Duration>();
      for (var i = 0L; i < SAMPLE_PARTS; i++) {
        var part = new PeerCall.Receive(plan.suffix(), i * Conversion.PART_BYTES, content);
        times.add(UpgradeTrial.time(() -> links.call(standby, part, MEMBER_CHECK)));
      }
      var _ = links.call(standby, new PeerCall.CleanUp(), MEMBER_CHECK);
      Collections.sort(times);
      medians.add(times.get(SAMPLE_PARTS / 2));
    }
    return UpgradeTrial.scaled(Collections.max(medians), bytes, Conversion.PART_BYTES);
  }

  private static long seconds(Duration time) {
    return time.plusMillis(999).toSeconds();
  }

  /** Keeps the first of any number of names. */
  private static final class Names {
    private static final int SHOWN_MAX = 20;
    private final List<String> shown = new ArrayList<>();
    private long more;

    void add(String name) {
      if (shown.size() < SHOWN_MAX) {
        shown.add(name);
      } else {
        more++;
      }
    }

    boolean isEmpty() {
      return shown.isEmpty();
    }

    @Override
    public String toString() {
      return String.join(", ", shown) + (more > 0 ? " and %d more".formatted(more) : "");
    }
  }
}
