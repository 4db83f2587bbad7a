package dev.matriarch.actors.settings;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.ProfileQuery;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.settings.Collations;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.ServerProfile;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reports how this standby differs from the leader. It blocks, and is for one thread at a time. */
public final class LeaderComparison {
  /** Software that no database uses may differ for good, so the search for its users is paced. */
  static final Duration PAUSE_PER_DATABASE = Duration.ofSeconds(5);

  private enum Aspect {
    PARAMETERS(
        "parameters",
        "Set them for all members with `matriarch edit-config -p`, or in this member's file if the"
            + " difference is intended."),
    RULES(
        "pg_hba.conf",
        "Put the same lines into postgresql.pg_hba for all members, or copy the file."),
    MAPS(
        "pg_ident.conf",
        "Put the same lines into postgresql.pg_ident for all members, or copy the file."),
    SOFTWARE(
        "software",
        "Install the same packages on all members. Indexes on text can give wrong results with"
            + " another collation version."),
    MISSING_SOFTWARE("software", "Install the same packages and locales on all members.");

    private final String noun;
    private final String advice;

    Aspect(String noun, String advice) {
      this.noun = noun;
      this.advice = advice;
    }

    String subject() {
      return (this == MISSING_SOFTWARE ? "missing " : "different ") + noun;
    }
  }

  private final ProfileQuery query;
  private final Problems problems;
  private final Map<Aspect, List<String>> previous = new ConcurrentHashMap<>();
  private List<String> used = List.of();
  private Duration searchAt = Duration.ZERO;

  public LeaderComparison(PostgresHost host, Problems problems) {
    query = new ProfileQuery(host);
    this.problems = problems;
  }

  /**
   * The leader, if both servers are running with the same data and its agent can describe its own.
   */
  public static Optional<NodeId> comparableLeader(NodeView view) {
    var self = view.self();
    return view.leader()
        .filter(it -> !it.equals(self.node()))
        .flatMap(view::statusIfReachable)
        .filter(it -> ClusterTrial.takesPart(it) && it.procedure().isEmpty())
        .filter(it -> it.state() == PgState.RUNNING && self.state() == PgState.RUNNING)
        .filter(it -> it.systemIdentifier().equals(self.systemIdentifier()))
        .map(MemberStatus::node);
  }

  /** A member that is never promoted may have parameters and clients of its own. */
  public void compare(ServerProfile leader, DynamicSettings dynamic, boolean mayLead, Duration now)
      throws SQLException {
    var own = query.read(dynamic);
    report(Aspect.MAPS, mayLead ? own.mapDifferences(leader) : List.of());
    report(Aspect.PARAMETERS, mayLead ? own.parameterDifferences(leader) : List.of());
    report(Aspect.RULES, mayLead ? own.ruleDifferences(leader) : List.of());
    var locales =
        own.software().keySet().stream().filter(it -> it.startsWith(Collations.LOCALE)).toList();
    if (!locales.isEmpty()) {
      // The search below could not connect to their databases.
      report(Aspect.MISSING_SOFTWARE, locales.stream().map("%s is missing"::formatted).toList());
      return;
    }
    var software = own.softwareDifferences(leader);
    if (!software.isEmpty() && now.compareTo(searchAt) >= 0) {
      var databases = query.softwareInUse();
      used = databases.stream().flatMap(List::stream).distinct().toList();
      searchAt = now.plus(PAUSE_PER_DATABASE.multipliedBy(databases.size()));
    }
    software.keySet().retainAll(used);
    var missing = new TreeMap<>(software);
    missing.keySet().removeAll(own.software().keySet());
    software.keySet().removeAll(missing.keySet());
    report(Aspect.MISSING_SOFTWARE, List.copyOf(missing.values()));
    report(Aspect.SOFTWARE, List.copyOf(software.values()));
  }

  /** What a database uses and this standby lacks, worded to follow the member's name. */
  public static Optional<String> missingSoftware(Problems problems) {
    return problems.about(Aspect.MISSING_SOFTWARE.subject());
  }

  /** What the last comparison has found, confirmed or not. For any thread. */
  public Set<String> differences() {
    return previous.values().stream().flatMap(List::stream).collect(Collectors.toSet());
  }

  /** A standby remembers missing software, because the choice of the next leader depends on it. */
  public void forget(boolean isLeader) {
    Stream.of(Aspect.values())
        .filter(it -> isLeader || it != Aspect.MISSING_SOFTWARE)
        .forEach(it -> report(it, List.of()));
  }

  /** A difference must be seen twice, because a change reaches the members at different times. */
  private void report(Aspect aspect, List<String> found) {
    var lasting =
        found.stream().filter(previous.getOrDefault(aspect, List.of())::contains).toList();
    previous.put(aspect, found);
    var text =
        "differs from the leader in its %s: %s".formatted(aspect.noun, String.join("; ", lasting));
    problems.report(
        aspect.subject(),
        Optional.of(ConditionCode.MEMBERS_DIFFER.of(text).advise(aspect.advice))
            .filter(_ -> !lasting.isEmpty()));
  }
}
