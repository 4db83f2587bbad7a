package dev.matriarch.actors.upkeep;

import dev.matriarch.config.dynamic.EffectiveLogins;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.UpstreamConnection;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Outcome;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies changed TLS options, such as {@code security.verify_servers}, to a running standby. */
public final class StreamTlsWatch {
  private static final Logger LOG = LoggerFactory.getLogger(StreamTlsWatch.class);
  private static final String SUBJECT = "stream TLS";

  /** The standbys reconnect one after another, so that another one confirms commits meanwhile. */
  private static final Duration TURN = Duration.ofSeconds(2);

  /** Repeats a failed attempt, and follows a renewed key that has a passphrase. */
  private static final Duration EVERY = Duration.ofSeconds(15);

  private final PostgresHost host;
  private final Problems problems;
  private Map<String, String> wanted = Map.of();
  private final RepeatedCheck checks;

  public StreamTlsWatch(PostgresHost host, Problems problems) {
    this.host = host;
    this.problems = problems;
    checks = new RepeatedCheck("apply the TLS options of replication", EVERY, problems);
  }

  /** Called after each decision. */
  public void look(NodeState node, Duration now) {
    var role = EffectiveLogins.of(host.agent(), node.dynamic()).replication();
    var stream =
        node.postgres()
            .standby()
            .map(InstanceStatus.Standby::upstream)
            .filter(it -> it.endpoint().isPresent() && it.applicationName().isPresent())
            .filter(_ ->
                node.leaderStatus().isPresent() && !node.holdsLease() && !node.isLeftToOperator());
    if (stream.isEmpty() || node.work().busy().isPresent() || !role.tls().equals(wanted)) {
      var before =
          node.members().addresses().keySet().stream()
              .filter(it -> it.compareTo(node.self()) < 0)
              .count();
      wanted = role.tls();
      checks.suspend(now.plus(TURN.multipliedBy(before + 1)));
      problems.report(SUBJECT, Optional.empty());
    } else {
      checks.run(now, () -> apply(stream.get(), role));
    }
  }

  /**
   * An adopted standby may have options of its own, which are no problem if none are configured.
   */
  private void apply(InstanceStatus.UpstreamSetting stream, Credentials role) {
    var problem =
        new UpstreamConnection(host).applyTls(stream, role) instanceof Outcome.Failed(var reason)
                && !role.tls().isEmpty()
            ? Optional.of("still replicates with its previous TLS options: " + reason)
            : Optional.<String>empty();
    problem.ifPresent(it -> LOG.warn("{} {}", host.agent().name(), it));
    problems.report(ConditionCode.REPLICATION_TLS, SUBJECT, problem);
  }
}
