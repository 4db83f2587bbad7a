package dev.matriarch.actors.upgrade;

import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.postgres.os.HostClock;
import dev.matriarch.actors.replacement.StepFailure;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import dev.matriarch.protocol.upgrade.UpgradePolicy;
import dev.matriarch.protocol.upgrade.UpgradeState;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;

/** The leader's check of an upgrade. It names all problems at once, and changes nothing. */
record ClusterCheck(
    PostgresHost host, UpgradeLinks links, UpgradePlan plan, Consumer<String> activity) {
  
  private static final Duration RESPONSE = Duration.ofSeconds(10);
  private static final Duration MEMBER_CHECK = Duration.ofMinutes(10);

  private static final String UNLOGGED =
      "SELECT format('%I.%s', current_database(), oid::regclass) FROM pg_class WHERE relpersistence"
          + " = 'u' AND relkind = 'r'";
  private static final String LOGICAL =
      """
      SELECT 'slot ' || slot_name FROM pg_replication_slots WHERE slot_type = 'logical' AND NOT temporary
      UNION ALL SELECT 'subscription ' || subname FROM pg_subscription
      """;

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
    problems.addAll(ServerFacts.query(host, STATE));
    var lacksLinks = UpgradePolicy.keepProblem(view, plan).isPresent();
    MemberFacts.unlinkable(host, links)
        .forEach((member, reason) ->
            (lacksLinks || plan.linked().contains(member) ? problems : notes)
                .add("%s cannot link its table files: %s".formatted(member, reason)));
    var logical = new Names();
    if (plan.from() < LogicalConsumers.FIRST_KEEPING_SLOTS) {
      ServerFacts.query(host, LOGICAL).forEach(logical::add);
    }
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
    var drain = new LogicalConsumers(host, plan).check(problems, notes);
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
      rehearse(drain, problems, notes);
    }
    return new UpgradeState(
        plan,
        problems.isEmpty() ? UpgradeState.Step.CHECKED : UpgradeState.Step.FAILED,
        notes,
        problems);
  }

  private SortedMap<NodeId, String> checkMembers(NodeView view) throws InterruptedException {
    var reachable = view.everybody().stream().filter(it -> view.heard(it).isPresent()).toList();
    try (var checks =
        UpgradeLinks.Parallel.start(
            reachable,
            member -> {
              var _ = links.call(member, new PeerCall.Status(), RESPONSE);
              var _ = links.call(member, new PeerCall.Check(plan), MEMBER_CHECK);
            })) {
      return checks.failures();
    }
  }

  /**
   * pg_upgrade --check does not find all that fails, such as a view on a removed catalog column.
   */
  private void rehearse(Duration drain, List<String> problems, List<String> notes)
      throws IOException, SQLException {
    activity.accept("rehearsing the upgrade on a copy of the schema");
    var directories = UpgradeDirectories.of(host, plan.suffix());
    var work = directories.createDirectory(directories.work());
    var facts = ServerFacts.of(host);
    var old = new ScratchCluster(Programs.of(host, plan.from()), facts, work.resolve("old"), work);
    var next = new ScratchCluster(Programs.of(host, plan.to()), facts, work.resolve("new"), work);
    try {
      var schema = work.resolve("schema.sql");
      old.programs()
          .runClient(
              "pg_dumpall",
              List.of(
                  "--schema-only",
                  "--no-tablespaces",
                  "--no-subscriptions",
                  "--no-role-passwords",
                  "--no-sync",
                  "--lock-wait-timeout=60000",
                  "--file=" + schema));
      old.create(Optional.empty());
      old.runScript(schema).stream()
          .filter(it -> !it.equals("role \"%s\" already exists".formatted(facts.installUser())))
          .findFirst()
          .ifPresent(
              it -> notes.add("The rehearsal lacks a part of the schema: %s.".formatted(it)));
      next.create(Optional.empty());
      var began = HostClock.now();
      var _ = new PgUpgrade(old, next, false).run(_ -> {});
      var seconds = HostClock.now().minus(began).plus(drain).plusMillis(999).toSeconds();
      notes.addFirst(
          "pg_upgrade took %d s in the rehearsal. Writes pause for that time and a few seconds more."
              .formatted(seconds));
      if (seconds > plan.options().maxOutageSeconds()) {
        problems.add("pg_upgrade needs about %d s. Raise --max-outage.".formatted(seconds));
      }
    } catch (StepFailure e) {
      problems.add("in the rehearsal, " + StepFailure.reason(e));
    }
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
