package dev.matriarch.actors.upkeep;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.takeover.DroppedKeys;
import dev.matriarch.postgres.CommitGuard;
import dev.matriarch.postgres.ConfigurationReview;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.server.FileRules;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.postgres.LoadedFiles;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.MemberStatus;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes what a {@link ConfigurationReview} finds, and a missing {@link CommitGuard}. The server
 * is asked when a file or a setting has changed, and otherwise rarely.
 */
public final class ConfigurationWatch {
  private static final Logger LOG = LoggerFactory.getLogger(ConfigurationWatch.class);
  private static final Duration LOOK_EVERY = Duration.ofSeconds(2);

  /** For what the files do not show: included files, libraries, and defaults of roles. */
  private static final Duration REVIEW_EVERY = Duration.ofMinutes(5);

  private static final Duration REVIEW_PROBLEMS_EVERY = Duration.ofSeconds(20);
  private static final int SHOWN_MAX = 10;

  private record Subject(
      DynamicSettings dynamic,
      Map<String, Object> inEtcd,
      boolean hasPatroni,
      PostgresSettings own,
      Instant startedAt,
      boolean restartPending,
      Optional<Instant> readAt) {}

  private record Reviewed(Subject subject, List<Long> modified, Duration at, List<String> found) {}

  private final PostgresHost host;
  private final Problems problems;
  private final ConfigurationReview review;
  private final Latest<Optional<Reviewed>> last = new Latest<>(Optional.empty());
  private final RepeatedCheck checks;

  public ConfigurationWatch(PostgresHost host, Problems problems) {
    this.host = host;
    this.problems = problems;
    review = new ConfigurationReview(host);
    checks = new RepeatedCheck("review the configuration", LOOK_EVERY, problems);
  }

  /** Called after each decision. */
  public void look(NodeState node, Duration now) {
    if (node.work().busy().isEmpty()
        && !node.isSwitchingOver()
        && node.postgres().observed().map(Observation::seen).orElse(null)
            instanceof Observation.Seen.Up(var status, _)) {
      var pending = !status.pendingRestart().isEmpty();
      // Otherwise the time stands still, so that the loss of the leader begins no review.
      var readAt =
          FileRules.mayRepeat(node)
              ? status.loaded().map(LoadedFiles::readAt)
              : last.get().flatMap(it -> it.subject().readAt());
      var subject =
          new Subject(
              node.dynamic(),
              node.record()
                  .filter(ClusterRecord::usesEtcd)
                  .map(ClusterRecord::config)
                  .orElse(Map.of()),
              !node.members().all().values().stream().allMatch(MemberStatus::runsMatriarch),
              host.settings(),
              status.startedAt(),
              pending,
              readAt);

      checks.run(now, () -> check(subject, now));
    } else {
      checks.suspend(now.plus(LOOK_EVERY)); // clients may be waiting for what an operation begins
    }
  }

  /** Patroni's commands write to etcd unchecked. Without Patroni, an unknown key is a tool's. */
  private static List<String> droppedKeys(Subject subject) {
    var config = new HashMap<>(subject.inEtcd());
    if (!subject.hasPatroni()) {
      config.keySet().removeAll(DynamicSettingsReader.foreignKeys(config));
    }
    return DroppedKeys.of(config).stream().map("in etcd, "::concat).toList();
  }

  private void check(Subject subject, Duration now) throws SQLException, IOException {
    var modified =
        ConfLocation.of(subject.own()).files().stream()
            .map(it -> it.toFile().lastModified())
            .toList();
    var before = last.get().map(Reviewed::found).orElse(List.of());
    var every = before.isEmpty() ? REVIEW_EVERY : REVIEW_PROBLEMS_EVERY;
    if (last.get()
        .filter(it -> it.subject().equals(subject) && it.modified().equals(modified))
        .filter(it -> now.minus(it.at()).compareTo(every) < 0)
        .isPresent()) {
      return;
    }
    var found =
        new ArrayList<>(
            review.problems(subject.dynamic(), subject.restartPending(), subject.readAt()));
    found.addAll(droppedKeys(subject));
    found.stream().filter(it -> !before.contains(it)).forEach(LOG::warn);
    for (var number = 0; number < SHOWN_MAX; number++) {
      problems.report(
          ConditionCode.CONFIGURATION_PROBLEM,
          "configuration " + number,
          found.stream().skip(number).findFirst().map("has a configuration problem: "::concat));
    }
    problems.report("commit guard", new CommitGuard(host).review(subject.dynamic()));
    last.set(Optional.of(new Reviewed(subject, modified, now, found)));
  }
}
