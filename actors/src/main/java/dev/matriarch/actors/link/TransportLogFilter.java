package dev.matriarch.actors.link;

import java.util.Set;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.event.EventStream;
import org.apache.pekko.event.LogMarker;
import org.apache.pekko.event.slf4j.Slf4jLoggingFilter;

/**
 * Hides Pekko's warnings about unreachable peers and broken connections, which only repeat the
 * agent's own lines, unless their logger is set to INFO or DEBUG. Errors always pass. Named in
 * {@code application.conf}.
 */
public final class TransportLogFilter extends Slf4jLoggingFilter {
  private static final Set<String> REPETITIVE =
      Set.of("org.apache.pekko.cluster.Cluster", "org.apache.pekko.remote.artery.Association");

  public TransportLogFilter(ActorSystem.Settings settings, EventStream events) {
    super(settings, events);
  }

  @Override
  public boolean isWarningEnabled(Class<?> logClass, String logSource) {
    return REPETITIVE.contains(logClass.getName())
        ? isInfoEnabled(logClass, logSource)
        : super.isWarningEnabled(logClass, logSource);
  }

  @Override
  public boolean isWarningEnabled(Class<?> logClass, String logSource, LogMarker marker) {
    return REPETITIVE.contains(logClass.getName())
        ? isInfoEnabled(logClass, logSource, marker)
        : super.isWarningEnabled(logClass, logSource, marker);
  }
}
