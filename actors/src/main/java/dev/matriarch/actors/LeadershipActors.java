package dev.matriarch.actors;

import dev.matriarch.actors.link.Peers;
import dev.matriarch.actors.store.LeavingFile;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.persistence.VoterStore;
import dev.matriarch.protocol.election.ElectionMachine;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.store.leaving.Attempt;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * The actors that decide on leadership and track the members: the built-in election, or etcd.
 *
 * @param store present with etcd; it is then also behind {@code election} and {@code members}
 */
record LeadershipActors(
    ActorRef<Election.Command> election,
    ActorRef<Members.Command> members,
    Optional<ActorRef<Object>> store) {
  /** A busy dispatcher must not cost the lease. */
  private static final DispatcherSelector OWN_THREAD =
      DispatcherSelector.fromConfig("matriarch.election-dispatcher");

  /**
   * Spawns the built-in election.
   *
   * @param attempt to leave etcd, if the election runs beside it
   */
  static LeadershipActors withElection(
      ActorContext<?> context,
      AgentSettings settings,
      Node.Listeners listeners,
      Optional<Attempt> attempt) {
    var self = settings.name();
    var members = settings.cluster().members();
    var system = context.getSystem();
    var store = context.spawn(VoterStore.create(), "voter-store", OWN_THREAD);
    context.watch(store);
    var election =
        context.spawn(
            Election.beside(
                attempt,
                machine(settings),
                store,
                Peers.of(system, self, members, Node.ELECTION),
                listeners.leads(),
                listeners.wins()),
            Node.ELECTION,
            OWN_THREAD);
    var told =
        context.spawn(
            Members.create(
                Peers.of(system, self, members, Node.MEMBERS),
                listeners.hears(),
                listeners.silent()),
            Node.MEMBERS);
    return new LeadershipActors(election, told, Optional.empty());
  }

  /**
   * Spawns the actors for etcd and, while the cluster is leaving etcd, the built-in election too.
   *
   * @param renew restarts the actor system; takes the reason
   */
  static LeadershipActors withStore(
      ActorContext<?> context,
      AgentSettings settings,
      Node.Listeners listeners,
      LeadershipSource source,
      Consumer<String> renew) {
    var file = new LeavingFile(settings.cluster().dataDir());
    var note = file.atStart();
    var exit =
        context.spawn(
            StoreExit.create(settings.name(), file, note, listeners, renew),
            "leadership",
            OWN_THREAD);
    var heard = StoreExit.hearingStore(exit, listeners);
    var store = context.spawn(source.begin(settings, heard, exit.narrow()), "store", OWN_THREAD);
    context.watch(store);
    var own =
        note.map(it -> {
          var ownListeners = StoreExit.hearingMembers(context, exit, listeners);
          var actors = withElection(context, settings, ownListeners, it.beside());
          List.of(actors.election(), actors.members()).forEach(context::watch);
          return new StoreExit.Own(actors.election(), actors.members(), ownListeners.silent());
        });
    exit.tell(new StoreExit.Begin(store, own));
    return new LeadershipActors(exit.narrow(), exit.narrow(), Optional.of(exit));
  }

  private static ElectionMachine machine(AgentSettings settings) {
    var founding = settings.bootstrap().dcs();
    var dynamic = DynamicSettingsReader.read(founding).settings();
    return new ElectionMachine(
        settings.name(),
        new TreeSet<>(settings.cluster().members().keySet()),
        ElectionTiming.of(dynamic.detection()),
        new BootstrapConfig(dynamic.ttl().toMillis(), founding));
  }
}
