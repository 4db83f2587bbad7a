package dev.matriarch.app.agent;

import dev.matriarch.actors.etcd.EtcdElection;
import dev.matriarch.actors.etcd.FailsafeEndpoint;
import dev.matriarch.actors.etcd.LeadershipSource;
import dev.matriarch.app.configuration.MemberTls;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.EtcdSettings;
import dev.matriarch.http.ApiClient;
import dev.matriarch.http.PeerCalls;
import dev.matriarch.persistence.etcd.EtcdCallException;
import dev.matriarch.persistence.etcd.EtcdStore;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.protocol.etcd.EtcdMachine;
import dev.matriarch.protocol.record.BootstrapConfig;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.typed.Behavior;

/** Leader election through a lease in etcd. */
record EtcdLease(EtcdSettings etcd, FailsafeEndpoint failsafe, MemberFile file, RestSecurity rest)
    implements LeadershipSource {
  @Override
  public Behavior<EtcdElection.Command> begin(
      AgentSettings settings, EtcdElection.Surroundings with) {
    var founding = settings.bootstrap().dcs();
    var timing = EtcdElection.timing(founding);
    var machine =
        new EtcdMachine(
            settings.name(), timing, new BootstrapConfig(timing.ttl().toMillis(), founding));
    return EtcdElection.create(
        machine,
        new EtcdStore(etcd, BackgroundTask.executor("etcd")),
        new PeerCalls(rest.client().opened(), () -> file.get().restApi().authentication()),
        failsafe,
        with);
  }

  /**
   * Returns an error if another agent with this name is running, because each would mistake the
   * other's etcd keys for its own. An unreachable etcd does not prevent startup.
   */
  static Optional<String> obstacle(EtcdSettings etcd, AgentSettings settings) {
    var name = settings.name();
    var tls = MemberTls.of(settings);
    try (var store = new EtcdStore(etcd, BackgroundTask.executor("etcd"));
        var client = new ApiClient(tls::context)) {
      return Optional.ofNullable(store.read().members().get(name))
          .map(it -> it.status().apiUrl())
          .filter(it -> !it.equals(settings.restApi().url()))
          .filter(it -> !new PeerCalls(client).ask(Map.of(name, it)).isEmpty())
          .map(it ->
              ("an agent named '%s' is already running at %s. Give each member a unique name,"
                      + " or stop that agent first.")
                  .formatted(name, it));
    } catch (EtcdCallException _) {
      return Optional.empty();
    }
  }
}
