package dev.matriarch.routing.pgbouncer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.config.dynamic.EffectiveRouting;
import dev.matriarch.config.dynamic.PoolBudget;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.conf.PoolerHba;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.postgres.sql.LookupFunction;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link LoginFiles} current while a PgBouncer of this host includes them. For any
 * thread.
 */
public final class LoginUpkeep {
  private static final Logger LOG = LoggerFactory.getLogger(LoginUpkeep.class);
  private static final String SUBJECT = "pgbouncer logins";

  /** What the files depend on besides the member's own settings. */
  record Cluster(DynamicSettings dynamic, boolean hasFunction, Optional<PoolBudget> budget) {
    /** Empty without a leader: the agent may not know the dynamic configuration yet. */
    static Optional<Cluster> of(NodeState node, Optional<PoolBudget> budget) {
      var leader = node.leaderStatus();
      if (node.record().isEmpty() || (leader.isEmpty() && !node.holdsLease())) {
        return Optional.empty();
      }
      // Only the text tells a missing function from a missing privilege to connect.
      return Optional.of(
          new Cluster(
              node.dynamic(),
              leader
                  .filter(it ->
                      !it.runsMatriarch()
                          || it.problems().orElse(List.of()).stream()
                              .anyMatch(text -> text.startsWith(LookupFunction.FAILURE)))
                  .isEmpty(),
              budget));
    }
  }

  /** What is known of one PgBouncer process. */
  record Seen(
      String version, Map<String, String> config, OperatorFile file, StatementIsolation isolation) {
    PoolerReport.Program program() {
      return new PoolerReport.Program(version, StatementIsolation.keepsStatements(config));
    }

    /** Whether a reload would give it the login settings, or a repaired {@code auth_query}. */
    boolean lacks(LoginFiles.Written written) {
      // The operator's file may override a setting, and so may the agent on the console.
      var lacksLogins =
          written.notLoaded(config).stream()
              .anyMatch(
                  it -> !file.settings().containsKey(it) && !isolation.required().containsKey(it));
      var lacksRepair =
          new AuthQuery(config.getOrDefault("auth_query", "")).isUnsafe()
              && new AuthQuery(file.get("auth_query")).isRepaired();
      return (file.includesLogins() && lacksLogins) || lacksRepair;
    }

    /** Otherwise the isolation is set on the console, and each reload ends it. */
    boolean isIsolatedBy(LoginFiles.Written written) {
      return isolation.isIn(file.includesLogins() ? written.values() : Map.of());
    }
  }

  private final PostgresHost host;
  private final Problems problems;
  private final Supplier<Optional<Cluster>> cluster;
  private final Map<Path, Seen> seen = new ConcurrentSkipListMap<>();

  @GuardedBy("this")
  private List<PoolerHba.Gap> logged = List.of();

  LoginUpkeep(PostgresHost host, Problems problems, Supplier<Optional<Cluster>> cluster) {
    this.host = host;
    this.problems = problems;
    this.cluster = cluster;
  }

  /** Reads the settings of a process, and its file. */
  Seen observe(Path socket, Console console, Collection<String> databaseOptions)
      throws IOException {
    var config = console.settings();
    var file = OperatorFile.read(config.getOrDefault("conffile", ""), LoginFiles.of(host.agent()));
    var found =
        new Seen(
            console.version(), config, file, StatementIsolation.of(console, file, databaseOptions));
    seen.put(socket, found);
    return found;
  }

  Optional<Seen> lastSeen(Path socket) {
    return Optional.ofNullable(seen.get(socket));
  }

  boolean usesLookupRole() {
    return host.settings()
        .lookup()
        .filter(role ->
            seen.values().stream()
                .anyMatch(it -> role.username().equals(it.config().get("auth_user"))))
        .isPresent();
  }

  void forgetAll() {
    seen.clear();
    problems.report(SUBJECT, Optional.empty());
  }

  /** An entry of {@code [databases]} can name the lookup role if {@code auth_user} does not. */
  public Optional<PoolerReport.Logins> report(Path socket, Collection<String> databaseOptions) {
    return lastSeen(socket)
        .map(it ->
            new PoolerReport.Logins(
                it.file().includesLogins(),
                !new AuthQuery(it.config().getOrDefault("auth_query", "")).callsFunction()
                    && host.settings()
                        .lookup()
                        .map(Credentials::username)
                        .filter(role ->
                            role.equals(it.config().get("auth_user"))
                                || databaseOptions.stream()
                                    .anyMatch(options -> options.contains(role)))
                        .isPresent()));
  }

  /** It can block on PostgreSQL's disk. */
  synchronized void refresh() {
    // During an upgrade of PgBouncer, the file must suit the oldest process.
    var own =
        seen.values().stream()
            .filter(it -> it.file().includesLogins())
            .max(Comparator.comparingInt(it -> it.isolation().strictness()));
    var known = cluster.get();
    if (own.isEmpty()
        || known.isEmpty()
        || !(host.resources().tools().find()
            instanceof PostgresInstallation.Search.Found(var tools))) {
      return;
    }
    var databases =
        EffectiveRouting.of(host.agent(), known.get().dynamic()).pgBouncer().databases();
    try {
      var gaps =
          LoginFiles.of(host.agent())
              .write(
                  host.agent(),
                  known.get().dynamic(),
                  known.get().hasFunction(),
                  own.get().file(),
                  own.get().isolation(),
                  known.get().budget().map(it -> it.poolSize(databases)),
                  tools.user());
      var before = Set.copyOf(logged);
      gaps.stream().filter(it -> !before.contains(it)).forEach(it -> LOG.warn("{}", it.text()));
      logged = gaps;
      problems.report(SUBJECT, Optional.empty());
    } catch (IOException | RuntimeException e) {
      var problem = "could not update PgBouncer's login settings: " + e;
      if (problems.about(SUBJECT).isEmpty()) {
        LOG.warn("{}", problem);
      }
      problems.report(ConditionCode.PGBOUNCER_LOGINS, SUBJECT, Optional.of(problem));
    }
  }
}
