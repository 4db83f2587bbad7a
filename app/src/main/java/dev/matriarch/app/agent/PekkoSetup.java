package dev.matriarch.app.agent;

import com.typesafe.config.ConfigFactory;
import dev.matriarch.actors.port.AgentPort;
import dev.matriarch.app.configuration.AgentFile;
import dev.matriarch.app.tls.AgentTls;
import dev.matriarch.config.settings.ClusterSettings;
import dev.matriarch.persistence.VoterStoreConfig;
import dev.matriarch.protocol.etcd.leaving.Attempt;
import java.net.BindException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Optional;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.setup.ActorSystemSetup;

/** Pekko's configuration for this member: its addresses, TLS and the voter state file. */
final class PekkoSetup {
  private static final Duration AUTHENTICATION_TIMEOUT = Duration.ofSeconds(10);

  private PekkoSetup() {}

  static ActorSystemSetup of(MemberFile file, Optional<AgentTls> tls) {
    var settings = file.get();
    var cluster = settings.cluster();
    var host = cluster.listen().host();
    var values = new HashMap<String, Object>();
    values.put("pekko.remote.artery.canonical.hostname", cluster.connectAddress().urlHost());
    values.put("pekko.remote.artery.canonical.port", cluster.connectAddress().port());
    values.put("pekko.remote.artery.bind.hostname", host.equals("*") ? "0.0.0.0" : host);
    values.put("pekko.remote.artery.bind.port", cluster.listen().port());
    // The actor that had the error handles no more messages, so the system could not terminate.
    values.put("pekko.jvm-exit-on-fatal-error", "on");
    tls.ifPresent(_ -> values.put("pekko.remote.artery.transport", "tls-tcp"));
    var prefix = file.attempt().map(Attempt::prefix).orElse("");
    var config =
        VoterStoreConfig.named(
                prefix, AgentFile.voterFile(settings), settings.scope(), settings.name())
            .withFallback(ConfigFactory.parseMap(values, "the agent's configuration file"))
            .withFallback(ConfigFactory.load());
    var hosts = cluster.members().values().stream().map(it -> it.host()).toList();
    var port = new AgentPort(hosts, AUTHENTICATION_TIMEOUT);
    var setup = ActorSystemSetup.create(BootstrapSetup.create(config), port);
    return tls.map(it -> setup.and(port.observing(it.setup()))).orElse(setup);
  }

  /** Why the actor system could not be created, for the operator. */
  static String explain(Exception failure, ClusterSettings cluster) {
    for (Throwable it = failure; it != null; it = it.getCause()) {
      if (it instanceof BindException) {
        return ("could not bind to %s (cluster.listen): %s. Check that the address belongs to this"
                + " host and that no other process uses the port.")
            .formatted(cluster.listen(), it.getMessage());
      }
    }
    return failure.toString();
  }
}
