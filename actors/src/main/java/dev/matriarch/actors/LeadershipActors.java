package dev.matriarch.actors;

import dev.matriarch.actors.etcd.EtcdElection;
import dev.matriarch.actors.etcd.EtcdMigration;
import dev.matriarch.actors.etcd.LeadershipSource;
import dev.matriarch.actors.etcd.LeavingFile;
import dev.matriarch.actors.leadership.LeadershipListeners;
import dev.matriarch.actors.leadership.LeadershipRef;
import dev.matriarch.actors.leadership.Membership;
import dev.matriarch.actors.link.AddressBook;
import dev.matriarch.actors.link.Peers;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.persistence.VoterStore;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.election.ElectionMachine;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.etcd.leaving.Attempt;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.BootstrapConfig;
import dev.matriarch.protocol.status.Silence;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * The actors that decide on leadership and track the members: the built-in election, or etcd.
 *
 * @param election present if the agent was started without etcd
 * @param store present if it was started with etcd
 */
record LeadershipActors(
    LeadershipRef<?> requests,
    Membership members,
    Optional<ActorRef<Election.Command>> election,
    Optional<ActorRef<EtcdMigration.Command>> store) {
  /** A busy dispatcher must not cost the lease. */
  private static final DispatcherSelector OWN_THREAD =
      DispatcherSelector.fromConfig("matriarch.election-dispatcher");

  private record BuiltIn(
      ActorRef<Election.Command> election,
      Membership members,
      Latest<SortedMap<NodeId, Silence>> silent)
      implements EtcdMigration.BuiltInElection {
    @Override
    public LeadershipRef<?> requests() {
      return new LeadershipRef<>(election, Election.Requested::new);
    }

    @Override
    public void bootstrapWith(BootstrapConfig config) {
      election.tell(new Election.BootstrapWith(config));
    }

    @Override
    public void leftEtcd() {
      election.tell(new Election.LeftEtcd());
    }
  }

  /** Spawns and watches the actors of the built-in election. */
  static LeadershipActors withElection(
      ActorContext<?> context,
      AgentSettings settings,
      AddressBook book,
      LeadershipListeners listeners) {
    var actors = spawnElection(context, settings, book, listeners, Optional.empty());
    return new LeadershipActors(
        actors.requests(), actors.members(), Optional.of(actors.election()), Optional.empty());
  }

  /** {@code attempt} is present while the election runs beside etcd. */
  private static BuiltIn spawnElection(
      ActorContext<?> context,
      AgentSettings settings,
      AddressBook book,
      LeadershipListeners listeners,
      Optional<Attempt> attempt) {
    var system = context.getSystem();
    var store = context.spawn(VoterStore.create(), "voter-store", OWN_THREAD);
    context.watch(store);
    var election =
        context.spawn(
            Election.beside(
                attempt,
                machine(settings),
                store,
                Peers.of(system, book, Node.ELECTION),
                view -> {
                  book.follow(view.lease());
                  listeners.leadership().accept(view);
                },
                listeners.failovers(),
                listeners.muted()),
            Node.ELECTION,
            OWN_THREAD);
    var gossip =
        context.spawn(
            Members.create(
                Peers.of(system, book, Node.MEMBERS),
                book,
                it -> listeners.members().accept(it.members()),
                listeners.silent()),
            Node.MEMBERS);
    List.of(election, gossip).forEach(context::watch);
    return new BuiltIn(election, new Members.Ref(gossip), listeners.silent());
  }

  /**
   * Spawns the actors for etcd and, while the cluster is leaving etcd, the built-in election too.
   *
   * @param renew restarts the actor system; takes the reason
   */
  static LeadershipActors withEtcd(
      ActorContext<?> context,
      AgentSettings settings,
      AddressBook book,
      LeadershipListeners listeners,
      LeadershipSource.NodeAccess access,
      LeadershipSource source,
      Consumer<String> renew) {
    var file = new LeavingFile(settings.cluster().dataDir());
    var note = file.atStart();
    var exit =
        context.spawn(
            EtcdMigration.create(settings.name(), file, note, listeners, renew),
            "leadership",
            OWN_THREAD);
    var with = new EtcdElection.Surroundings(exit, listeners.silent(), access, note.isPresent());
    var store = context.spawn(source.begin(settings, with), "store", OWN_THREAD);
    List.of(exit, store).forEach(context::watch);
    var toExit = EtcdMigration.electionListeners(exit, listeners.muted(), listeners.silent().get());
    exit.tell(
        new EtcdMigration.Begin(
            store, note.map(it -> spawnElection(context, settings, book, toExit, it.beside()))));
    return new LeadershipActors(
        EtcdMigration.requests(exit),
        EtcdMigration.membership(exit),
        Optional.empty(),
        Optional.of(exit));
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
