package dev.matriarch.actors.link;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.event.LogMarker;
import org.apache.pekko.event.LogSource;
import org.apache.pekko.event.Logging;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class TransportLogFilterTest {
  @Test
  void warningsAboutPeersAreHiddenUnlessAskedForAndErrorsPass() {
    var local = ConfigFactory.parseString("pekko.actor.provider = local");
    var system = ActorSystem.create("filter", local.withFallback(ConfigFactory.load()));
    var logger = (Logger) LoggerFactory.getLogger(Cluster.class);
    var before = logger.getLevel();
    try {
      var cluster = Logging.withMarker(system, Cluster.class, LogSource.fromAnyClass());
      var marker = LogMarker.create("pekkoUnreachable");
      logger.setLevel(Level.WARN);
      assertThat(cluster.isWarningEnabled()).isFalse();
      assertThat(cluster.isWarningEnabled(marker)).isFalse();
      assertThat(cluster.isErrorEnabled(marker)).isTrue();
      assertThat(Logging.getLogger(system, ActorSystem.class).isWarningEnabled()).isTrue();

      logger.setLevel(Level.INFO);
      assertThat(cluster.isWarningEnabled(marker)).isTrue();
    } finally {
      logger.setLevel(before);
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().join();
    }
  }
}
