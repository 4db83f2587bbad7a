package dev.matriarch.actors.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.matriarch.actors.postgres.TestInstance;
import dev.matriarch.actors.postgres.os.PosixCalls;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.NodeId;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

class GuardianKeeperTest {
  /** The notice of the exit may arrive after the result of the operation that caused it. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anExitIsUnexpectedUnlessItHappenedDuringAnOperation(boolean during) throws Exception {
    var me = new NodeId("a");
    var knowledge = new NodeState(me, false, Set.of(me), Map.of());
    var keeper = new GuardianKeeper(knowledge, Optional.empty(), _ -> {}, _ -> {});
    var logger = (Logger) LoggerFactory.getLogger(GuardianKeeper.class);
    var lines = new ListAppender<ILoggingEvent>();
    lines.start();
    logger.addAppender(lines);
    logger.setLevel(Level.DEBUG);
    try (var instance = TestInstance.create()) {
      var guardian = instance.primary();
      keeper.watch(guardian);
      keeper.operationEnded();
      guardian.postmaster().signal(PosixCalls.SIGQUIT);
      guardian.postmasterExit().get(30, TimeUnit.SECONDS);
      if (during) {
        keeper.operationEnded();
      }

      keeper.postmasterGone(guardian, Duration.ZERO);

      assertThat(lines.list.getLast().getFormattedMessage())
          .endsWith(during ? "has exited" : "unexpectedly");
    } finally {
      logger.detachAppender(lines);
      logger.setLevel(null);
    }
  }
}
