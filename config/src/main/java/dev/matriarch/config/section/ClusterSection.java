package dev.matriarch.config.section;

import dev.matriarch.config.settings.ClusterSettings;
import dev.matriarch.config.settings.ClusterSettings.Tls;
import dev.matriarch.config.source.MemberListFile;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.config.yaml.YamlValue.Mapping;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.MemberList;
import dev.matriarch.protocol.slot.SlotNames;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** Reads {@code cluster}: the members, and the communication between their agents. */
public final class ClusterSection {
  static final int PORT = 7400;

  final Optional<Endpoint> listen;
  final Optional<Endpoint> connectAddress;
  final NavigableMap<NodeId, Endpoint> members;

  public final Optional<Path> dataDir;

  private final Section section;
  private final SortedMap<NodeId, Endpoint> current;
  private final Optional<Tls> tls;
  private final boolean trustedNetwork;

  /**
   * Reads the section.
   *
   * @param scope with the member name, identifies the owner of the voter state file
   * @param restApi a single agent listens on the host of its REST API by default
   * @param postgres absent on a witness
   * @param byEtcd whether etcd holds the lease, in which case no member list is required
   */
  public ClusterSection(
      Section root,
      Optional<String> scope,
      Optional<NodeId> name,
      Optional<Endpoint> restApi,
      Optional<PostgresSection> postgres,
      boolean byEtcd,
      Findings findings) {
    section = root.sectionOrEmpty("cluster");
    var configured = members();
    var own = name.map(configured::get);
    connectAddress = connectAddress(name, own, restApi, !configured.isEmpty(), findings);
    listen = section.value("listen").isPresent() ? section.listen("listen", PORT) : connectAddress;
    if (configured.isEmpty() && name.isPresent()) {
      connectAddress.ifPresent(at -> configured.put(name.get(), at));
    }
    members = configured;
    refuseClashes();
    dataDir = dataDir(root, postgres);
    var voters =
        dataDir
            .flatMap(dir -> scope.flatMap(s -> name.map(n -> VoterFile.voters(dir, s, n))))
            .orElse(Set.of());
    if (!voters.isEmpty()) {
      findings.hasRunBefore();
    }
    if (!namesMembers() && !byEtcd) {
      requireMembers(name, voters, findings);
    }
    var list =
        dataDir
            .filter(_ -> !byEtcd)
            .flatMap(dir -> scope.map(it -> new MemberListFile(dir, it).read()))
            .orElse(MemberList.NONE);
    current = name.map(it -> list.merged(it, configured)).orElse(configured);
    tls = tls();
    trustedNetwork = section.flag("trusted_network").orElse(false);
    section.finish(Map.of());
  }

  /** The settings. Call it only if no problems were found. */
  public ClusterSettings settings() {
    return new ClusterSettings(
        listen.orElseThrow(),
        connectAddress.orElseThrow(),
        current,
        members,
        dataDir.orElseThrow(),
        tls,
        trustedNetwork);
  }

  /** Whether {@code members} is set. An invalid value counts as set, and is reported separately. */
  private boolean namesMembers() {
    return section
        .value("members")
        .filter(it -> !(it instanceof Mapping(var entries, _)) || !entries.isEmpty())
        .isPresent();
  }

  /**
   * Rejects a missing member list. The agent would form a single-member cluster and promote its
   * PostgreSQL, which must never happen by omission. An existing single-member cluster keeps
   * running.
   *
   * @param voters the voters of this member's cluster; empty if it has not joined one
   */
  private void requireMembers(Optional<NodeId> name, Set<String> voters, Findings findings) {
    var own = name.map(NodeId::value).orElse("node1");
    var address = connectAddress.map(Endpoint::format).orElse("10.0.0.1:7400");
    var alone = "'members: {%s: %s}'".formatted(own, address);
    var all = "'members: {%s: %s, other: 10.0.0.2:7400}'".formatted(own, address);
    if (voters.equals(Set.of(own))) {
      findings.warnFirst(
          ("cluster.members is missing: this member keeps running as a single-member cluster. To"
                  + " confirm that, add %s to the 'cluster' section. If other members were meant to"
                  + " join, each of them is running its own primary.")
              .formatted(alone));
    } else if (voters.isEmpty()) {
      section.missing(
          "members",
          ("List all members in the 'cluster' section on every member, such as %s. For a"
                  + " single-member cluster, use %s. Without the list, each member would form a"
                  + " separate cluster with its own primary.")
              .formatted(all, alone));
    } else {
      section.missing(
          "members",
          "This member belongs to a cluster of %s. List these members with their addresses, such as %s."
              .formatted(String.join(", ", voters), all));
    }
  }

  private NavigableMap<NodeId, Endpoint> members() {
    var result = new TreeMap<NodeId, Endpoint>();
    var written = section.sectionOrEmpty("members");
    for (var member : written.keys()) {
      if (member.isBlank()) {
        written.problem(member, "Specify the member name before the address.");
      } else if (written.value(member).isEmpty()) {
        written.missing(
            member, "Specify the host and port of this member, such as '10.0.0.1:7400'.");
      } else {
        written.reachable(member, PORT).ifPresent(at -> result.put(new NodeId(member), at));
      }
    }
    return result;
  }

  private Optional<Endpoint> connectAddress(
      Optional<NodeId> name,
      Optional<Endpoint> own,
      Optional<Endpoint> restApi,
      boolean hasMembers,
      Findings findings) {
    var hasAddress = section.value("connect_address").isPresent();
    var written = section.reachable("connect_address", PORT);
    var memberPath = "members." + name.map(NodeId::value).orElse("NAME");
    if (hasMembers && name.isPresent() && own.isEmpty()) {
      if (!section.sectionOrEmpty("members").keys().contains(name.get().value())) {
        section.missing(
            memberPath,
            "The member list must include this member. Add '%s' with its address, or correct '%s'."
                .formatted(name.get(), findings.nameOf("name")));
      }
      return written;
    }
    if (own.isPresent() && written.isPresent() && !written.equals(own)) {
      section.problem(
          "connect_address",
          "The address must match cluster.%s, which is %s. Correct one of them."
              .formatted(memberPath, own.get()));
    }
    if (hasAddress || own.isPresent()) {
      return written.or(() -> own);
    }
    return section
        .listen("listen", PORT)
        .filter(at -> !ListenAddress.isWildcard(at.host()))
        .or(() -> restApi.map(at -> new Endpoint(at.host(), PORT)));
  }

  private void refuseClashes() {
    var written = section.sectionOrEmpty("members");
    var byEndpoint = new HashMap<Endpoint, NodeId>();
    var bySlot = new HashMap<String, NodeId>();
    members.forEach((member, at) -> {
      var sameAddress = byEndpoint.putIfAbsent(at, member);
      if (sameAddress != null) {
        written.problem(
            member.value(),
            "Member '%s' has the same address. Each member needs its own address."
                .formatted(sameAddress));
      }
      var slot = SlotNames.of(member);
      var sameSlot = bySlot.putIfAbsent(slot, member);
      if (sameSlot != null) {
        written.problem(
            member.value(),
            "Members '%s' and '%s' would both use the replication slot '%s'. Rename one of them."
                .formatted(sameSlot, member, slot));
      }
    });
  }

  private Optional<Path> dataDir(Section root, Optional<PostgresSection> postgres) {
    if (section.value("data_dir").isPresent()) {
      section.required("data_dir", "Specify the directory for the agent's state files.");
      var written = section.path("data_dir");
      var inside =
          written.isPresent()
              && postgres.flatMap(p -> p.dataDir).filter(written.get()::startsWith).isPresent();
      if (inside) {
        section.problem(
            "data_dir",
            "The agent's state directory must not be inside the PostgreSQL data directory,"
                + " which the agent may move aside. Choose a directory outside it.");
      }
      return written;
    }
    if (!root.mentions("postgresql")) {
      root.missing(
          "postgresql",
          "Add the section, with listen, data_dir and authentication. For a witness, which"
              + " votes but runs no PostgreSQL, set 'data_dir: /var/lib/matriarch/node1' in the"
              + " 'cluster' section instead.");
    }
    return postgres
        .flatMap(p -> p.dataDir)
        .map(dir -> dir.resolveSibling(dir.getFileName() + ".matriarch"));
  }

  private Optional<Tls> tls() {
    var files = section.section("tls");
    if (files.isEmpty()) {
      return Optional.empty();
    }
    var cert = file(files.get(), "certfile", "the certificate of this member");
    var key = file(files.get(), "keyfile", "the private key of this member");
    var ca =
        file(
            files.get(),
            "cafile",
            "the certificate of the CA that signed the members' certificates");
    var names = files.get().lines("names");
    files.get().finish(Map.of());
    return cert.flatMap(c -> key.flatMap(k -> ca.map(a -> new Tls(c, k, a, names))));
  }

  /** A PEM file, which this user has to be able to read. */
  static Optional<Path> file(Section files, String key, String what) {
    if (files
        .required(key, "Specify the path of a PEM file that contains %s.".formatted(what))
        .isEmpty()) {
      return Optional.empty();
    }
    var path = files.path(key);
    if (path.isPresent() && !Files.isReadable(path.get())) {
      files.problem(
          key,
          "The file does not exist or is not readable by this user. It must contain %s."
              .formatted(what));
    }
    return path;
  }

  public Set<NodeId> names() {
    return current.keySet();
  }
}
