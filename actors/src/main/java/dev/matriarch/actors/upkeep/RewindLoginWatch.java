package dev.matriarch.actors.upkeep;

import dev.matriarch.config.dynamic.EffectiveLogins;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.data.RewindLogin;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Reports that the leader refuses the login for pg_rewind. A former primary needs that login after
 * a failover. No promotion does, so it is not part of the forecast.
 */
public final class RewindLoginWatch {
  private static final Duration EVERY = Duration.ofSeconds(30);
  private static final String SUBJECT = "rewind login";

  private final PostgresHost host;
  private final Problems problems;
  private final AtomicBoolean refusedBefore = new AtomicBoolean();
  private final RepeatedCheck logins;

  public RewindLoginWatch(PostgresHost host, Problems problems) {
    this.host = host;
    this.problems = problems;
    logins = new RepeatedCheck("check the rewind login", EVERY, problems);
  }

  /** Called after each decision. */
  public void look(NodeState node, Duration now) {
    var leader =
        node.leaderStatus()
            .filter(it -> it.ready() && !node.holdsLease() && node.postgres().standby().isPresent())
            .flatMap(MemberStatus::postgres);
    if (leader.isEmpty() || !host.settings().rewinds(node.dynamic())) {
      logins.suspend(now.plus(EVERY));
      report(Optional.empty());
    } else {
      logins.run(now, () -> check(leader.get(), node.dynamic()));
    }
  }

  /** Logs in once, and blocks meanwhile. */
  public void check(Endpoint leader, DynamicSettings dynamic) {
    report(new RewindLogin(EffectiveLogins.of(host.agent(), dynamic), leader).refusal());
  }

  /** One refusal is not reported: an operator may be changing the password. */
  private void report(Optional<String> refusal) {
    var isRepeated = refusedBefore.getAndSet(refusal.isPresent());
    problems.report(
        ConditionCode.REWIND_LOGIN_REFUSED,
        SUBJECT,
        refusal.filter(_ -> isRepeated).map("cannot use pg_rewind: "::concat));
  }
}
