package dev.matriarch.actors.upkeep;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.StandbyIdentity;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.sync.SyncMode;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link StandbyIdentity} usable for whichever postmaster is running, also in a pause,
 * and reports a standby whose name a copy of its data would inherit.
 */
public final class StandbyIdentityWatch {
  private static final Logger LOG = LoggerFactory.getLogger(StandbyIdentityWatch.class);
  private static final String SUBJECT = "standby name";
  private static final Duration EVERY = Duration.ofSeconds(2);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(3);

  private final PostgresHost host;
  private final Problems problems;
  private final RepeatedCheck checks;
  private boolean isLeftToOperator;

  /** Guarded by {@code this}, so that no check undoes the work of {@link #close}. */
  @GuardedBy("this")
  private boolean closed;

  public StandbyIdentityWatch(PostgresHost host, Problems problems) {
    this.host = host;
    this.problems = problems;
    checks = new RepeatedCheck("update the connection service file", EVERY, problems);
  }

  /** Called after each decision. */
  public void look(NodeState node, Duration now) {
    isLeftToOperator = node.isLeftToOperator();
    if (node.postgres().observed().isEmpty() || node.work().busy().isPresent()) {
      return;
    }
    var postmaster = node.postgres().postmaster();
    if (postmaster.isEmpty()) {
      checks.suspend(now);
      problems.report(SUBJECT, Optional.empty());
      return;
    }
    var upstream = node.postgres().standby().map(InstanceStatus.Standby::upstream);
    var mayConfirm =
        node.dynamic().synchronous().mode() != SyncMode.OFF
            && node.postgres().primary().isEmpty()
            && !node.readings().tags().isPassive();
    checks.run(postmaster.get(), now, () -> check(upstream, mayConfirm));
  }

  private synchronized void check(
      Optional<InstanceStatus.UpstreamSetting> upstream, boolean mayConfirm) throws IOException {
    var tools = host.resources().tools().found();
    if (closed || tools.isEmpty()) {
      return;
    }
    var place = new StandbyIdentity(host).maintain(tools.get(), upstream);
    if (!mayConfirm || !place.equals(Optional.of(StandbyIdentity.Place.DATA_DIRECTORY))) {
      problems.report(SUBJECT, Optional.empty());
    } else if (upstream.isPresent()) {
      var condition =
          ConditionCode.STANDBY_NAME_IN_DATA
              .of(
                  "was started without the agent's PGSERVICEFILE, so a copy of its data directory"
                      + " could confirm commits in its name")
              .advise("Run `matriarch restart %s` when convenient".formatted(host.agent().name()));
      problems.report(SUBJECT, Optional.of(condition));
    }
  }

  /** Waits briefly, because the agent is about to exit. */
  public void close() {
    if (!isLeftToOperator) {
      return;
    }
    try {
      var _ = BackgroundTask.start("standby-name", this::leaveToOperator).join(CLOSE_TIMEOUT);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void leaveToOperator() {
    closed = true;
    var tools = host.resources().tools().found();
    try {
      if (tools.isPresent()) {
        new StandbyIdentity(host).leaveToOperator(tools.get());
      }
    } catch (IOException e) {
      LOG.warn("could not write the standby's name into primary_conninfo: {}", e.getMessage());
    }
  }
}
