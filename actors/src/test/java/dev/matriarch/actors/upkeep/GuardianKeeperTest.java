package dev.matriarch.actors.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.matriarch.actors.TestSystem;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.GuardianRules;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

@Tag("postgres")
class GuardianKeeperTest {
  private static final Duration TTL = Duration.ofSeconds(60);

  private final BlockingQueue<JobReport.OfGuardian> inbox = new LinkedBlockingQueue<>();

  /** The notice of the exit may arrive after the result of the operation that caused it. */
  @ParameterizedTest
  @CsvSource({
    "CONFIGURE, true, false, false, has exited",
    "CONFIGURE, false, false, false, unexpectedly",
    "CONFIGURE, false, false, true, 'was shut down cleanly, but not by the agent'",
    "CONFIGURE, false, true, false, the leader lease has expired",
    "STOP, false, false, true, has exited"
  })
  void anExitIsUnexpectedUnlessAnOperationOrTheGuardianCausedIt(
      Operation operation, boolean during, boolean afterDeadline, boolean isClean, String logged)
      throws Exception {
    var me = new NodeId("a");
    var node = TestSystem.node(me, Set.of(me), Map.of());
    node.lease(new LeaseView.Vacant(Optional.of(Samples.record(Samples.TIMELINE))));
    node.see(Samples.standby());
    if (operation == Operation.STOP) {
      node.begin(new Decision.Stop(false, "a switchover"));
    } else {
      node.begins(operation);
    }
    var busy = node.state;
    node.end();
    var idle = node.state;
    assertThat(idle.work().isIdle()).isTrue();
    var logger = (Logger) LoggerFactory.getLogger(GuardianKeeper.class);
    var messages = new LinkedBlockingQueue<String>();
    var lines =
        new AppenderBase<ILoggingEvent>() {
          @Override
          protected void append(ILoggingEvent event) {
            messages.add(event.getFormattedMessage());
          }
        };
    lines.start();
    logger.addAppender(lines);
    logger.setLevel(Level.DEBUG);
    try (var host = new TestHost("a");
        var instance = TestInstance.create()) {
      var guardian = instance.primary();
      Files.createDirectories(host.dataDir());
      Files.createSymbolicLink(
          host.dataDir().resolve("global"), instance.dataDir.resolve("global"));
      var now = Duration.ofNanos(HostClock.bootNanos());
      var keeper = new GuardianKeeper(host.postgres, inbox::add, new Problems(), idle, now);
      keeper.started(guardian);
      assertThat(next(keeper, now)).isEqualTo(new NodeInput.AdoptionEnded(now));
      keeper.obey(new GuardianRules.Order.StopBefore(now.plus(TTL), TTL, Duration.ZERO));
      keeper.decided(busy);
      if (!during) {
        keeper.decided(idle);
      }
      guardian.postmaster().signal(isClean ? PosixCalls.SIGINT : PosixCalls.SIGQUIT);
      guardian.postmasterExit().get(30, TimeUnit.SECONDS);
      keeper.decided(idle);

      var noticed = afterDeadline ? now.plus(TTL) : now;
      assertThat(next(keeper, noticed))
          .isEqualTo(new NodeInput.PostmasterExited(noticed, afterDeadline));
      assertThat(messages.poll(30, TimeUnit.SECONDS)).endsWith(logged);
    } finally {
      logger.detachAppender(lines);
      logger.setLevel(null);
    }
  }

  private NodeInput next(GuardianKeeper keeper, Duration now) throws InterruptedException {
    return keeper.onReport(Objects.requireNonNull(inbox.poll(30, TimeUnit.SECONDS)), now);
  }
}
