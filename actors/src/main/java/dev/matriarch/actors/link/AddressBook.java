package dev.matriarch.actors.link;

import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.source.MemberListFile;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.KnownMembers;
import dev.matriarch.protocol.record.MemberList;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The {@link KnownMembers} of this agent, shared by its actors. No call waits for the disk. */
public final class AddressBook {
  private static final Logger LOG = LoggerFactory.getLogger(AddressBook.class);

  /**
   * What an agent sends with its status. The component names are part of the wire format.
   *
   * @param address its own
   * @param list the newest chosen list that it knows
   * @param unconfirmed see {@link KnownMembers#unconfirmed}
   */
  public record Announcement(Endpoint address, MemberList list, Optional<MemberList> unconfirmed) {}

  private final Consumer<MemberList> save;
  private final Map<NodeId, Endpoint> announced = new ConcurrentHashMap<>();
  private final Set<NodeId> ignored = ConcurrentHashMap.newKeySet();
  private volatile KnownMembers known;
  private volatile SortedMap<NodeId, Endpoint> addresses;

  /**
   * @param save receives each newer chosen list, and must not block
   */
  public AddressBook(KnownMembers known, Consumer<MemberList> save) {
    this.known = known;
    this.save = save;
    addresses = known.addresses();
  }

  /** Starts from the configuration and the saved list. */
  public static AddressBook open(AgentSettings settings) {
    var file = new MemberListFile(settings.cluster().dataDir(), settings.scope());
    var saved = settings.store().isEmpty() ? file.read() : MemberList.NONE;
    return new AddressBook(
        KnownMembers.atStart(settings.name(), settings.cluster().written(), saved),
        list -> BackgroundTask.start("member-list", () -> write(file, list)));
  }

  private static synchronized void write(MemberListFile file, MemberList list) {
    try {
      if (list.revision() > file.read().revision()) { // the threads start in any order
        AtomicWriter.at(file.path()).replace(file.encode(list));
      }
    } catch (IOException e) {
      LOG.warn(
          "could not write {}: {}. The agent tries again when it restarts.",
          file.path(),
          e.toString());
    }
  }

  public KnownMembers known() {
    return known;
  }

  /** See {@link KnownMembers#addresses}. */
  public SortedMap<NodeId, Endpoint> addresses() {
    return addresses;
  }

  /** The address that each agent last sent with its status. */
  public Map<NodeId, Endpoint> announced() {
    return Map.copyOf(announced);
  }

  public Announcement announcement() {
    return new Announcement(
        Objects.requireNonNull(addresses.get(known.self())), known.chosen(), known.unconfirmed());
  }

  /** Follows the record of this agent's election. */
  public void follow(LeaseView lease) {
    lease
        .known()
        .ifPresent(record -> update(it -> it.withRecord(record, lease instanceof LeaseView.Mine)));
  }

  /** Takes what came with a status. Returns false if the sender is a removed or replaced host. */
  public boolean accept(NodeId from, Announcement theirs) {
    update(it ->
        it.withChosen(theirs.list())
            .withUnconfirmed(theirs.unconfirmed())
            .withHeard(from, theirs.address()));
    if (known.list().hasRetired(from, theirs.address())) {
      if (ignored.add(from)) {
        LOG.warn(
            "ignoring the agent of {} at {}: the member was removed, or has another address. Stop"
                + " that agent, or admit it with `matriarch member add` or `set-address`.",
            from,
            theirs.address());
      }
      return false;
    }
    announced.put(from, theirs.address());
    return true;
  }

  private synchronized void update(UnaryOperator<KnownMembers> change) {
    var before = known;
    var after = change.apply(before);
    if (after.equals(before)) {
      return;
    }
    known = after;
    addresses = after.addresses();
    if (!after.chosen().equals(before.chosen())) {
      LOG.info("the member list has changed: {}", after.members());
      ignored.clear();
      save.accept(after.chosen());
    }
  }
}
