package dev.matriarch.app.cli.member;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.MergePatch;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.config.source.Secrets;
import dev.matriarch.postgres.conf.MemberHba;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.operator.request.MemberRequest.Kind;
import dev.matriarch.protocol.response.ClusterReport;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a change of the members means for {@code postgresql.pg_hba} of the dynamic configuration.
 *
 * @param withheld the lines that the new host does not get, because they ask for no proof
 * @param strangers hosts that keep the lines of a member, although they are none
 */
record HbaUpdate(
    List<String> before, List<String> after, List<String> withheld, List<String> strangers) {
  /**
   * Reads the cluster, which must not have changed yet.
   *
   * @param members the addresses of the agents after the change
   * @param becomesWitness the changed member will have no PostgreSQL
   */
  static HbaUpdate of(MemberChange change, Map<String, Endpoint> members, boolean becomesWitness) {
    var agents = change.agents();
    var cluster = agents.cluster();
    var name = change.member();
    // The host of a witness may have lines as a client.
    var wasWitness = isWitness(cluster, name);
    var others =
        withPostgres(cluster, members.entrySet().stream().filter(it -> !it.getKey().equals(name)));
    var arriving =
        addresses(
            change.address().stream()
                .filter(_ -> !becomesWitness && !(wasWitness && change.kind() == Kind.SET_ADDRESS))
                .map(Endpoint::host));
    var lines = lines(TargetCluster.settings(agents, List.of()));
    if (change.kind() == Kind.ADD || wasWitness) {
      return of(lines, others, Optional.empty(), arriving);
    }
    // The two differ if the last new host has never run.
    var reported = cluster.member(name).flatMap(ClusterReport.Member::host);
    var former = addresses(Stream.concat(reported.stream(), listedHost(change).stream()));
    return of(lines, others, Optional.of(former), arriving);
  }

  /**
   * @param others the address fields of the other members with PostgreSQL
   * @param leaving those that the member is known by, if it leaves its host
   */
  static HbaUpdate of(
      List<String> lines,
      List<String> others,
      Optional<List<String>> leaving,
      List<String> arriving) {
    var former = new ArrayList<>(leaving.orElse(List.of()));
    var known = Stream.concat(former.stream(), arriving.stream()).toList();
    var strangers = MemberHba.lookalikes(lines, others);
    // The member's name may have another address by now. Among several hosts, its own cannot be
    // told from those of a standby cluster, which must keep their lines.
    if (leaving.isPresent() && strangers.size() == 1 && !MemberHba.mentions(lines, known)) {
      former.addAll(strangers);
    }
    former.removeAll(arriving);
    var members = Stream.concat(others.stream(), arriving.stream()).toList();
    var after =
        new ArrayList<>(
            MemberHba.follow(
                lines, Stream.concat(others.stream(), former.stream()).toList(), members));
    var withheld =
        after.stream().filter(it -> !lines.contains(it) && MemberHba.trustsHost(it)).toList();
    after.removeAll(withheld);
    return new HbaUpdate(lines, after, withheld, MemberHba.lookalikes(after, members));
  }

  /** For a member that is already removed, and was at {@code last}. */
  static HbaUpdate afterRemoval(AgentClient agents, Map<String, Endpoint> members, Endpoint last) {
    return afterRemoval(
        lines(TargetCluster.settings(agents, List.of())),
        withPostgres(agents.cluster(), members.entrySet().stream()),
        MemberHba.addresses(last.host()));
  }

  /**
   * Only the lines of a member are removed, and no other host is taken for the removed one: its
   * lines may be gone already, and it may have been a witness.
   */
  static HbaUpdate afterRemoval(List<String> lines, List<String> others, List<String> last) {
    var strangers = MemberHba.lookalikes(lines, others);
    var leaving = last.stream().filter(it -> strangers.contains(MemberHba.normalized(it))).toList();
    return of(lines, others, Optional.of(leaving).filter(it -> !it.isEmpty()), List.of());
  }

  private static List<String> withPostgres(
      ClusterReport cluster, Stream<Map.Entry<String, Endpoint>> members) {
    return addresses(
        members.filter(it -> !isWitness(cluster, it.getKey())).map(it -> it.getValue().host()));
  }

  private static boolean isWitness(ClusterReport cluster, String name) {
    return cluster
        .member(name)
        .filter(it -> it.knownApiUrl().isPresent() && it.host().isEmpty())
        .isPresent();
  }

  private static Optional<String> listedHost(MemberChange change) {
    try {
      return Optional.of(change.currentHost());
    } catch (CliFailure _) {
      // The change itself has passed the same checks, and does not need the old address.
      return Optional.empty();
    }
  }

  private static List<String> addresses(Stream<String> hosts) {
    return hosts.flatMap(it -> MemberHba.addresses(it).stream()).toList();
  }

  private static List<String> lines(Map<String, Object> config) {
    return DynamicSettingsReader.read(config).settings().pgHba();
  }

  void announce(PrintWriter out) {
    if (!after.equals(before)) {
      out.printf("This changes postgresql.pg_hba:%n%s%n", difference());
    }
    if (!withheld.isEmpty()) {
      out.printf(
          "These lines are not added to postgresql.pg_hba, because they ask for no password or"
              + " certificate. If the host needs them, add them with `matriarch edit-config`:%n%s",
          String.join("\n", withheld).indent(4));
    }
    if (!strangers.isEmpty()) {
      out.printf(
          "postgresql.pg_hba has the lines of a member for %s, where no member is known. Unless a"
              + " standby cluster or its source is there, remove them with `matriarch"
              + " edit-config`.%n",
          String.join(", ", strangers));
    }
  }

  private String difference() {
    return Stream.concat(
            before.stream().filter(it -> !after.contains(it)).map("  - "::concat),
            after.stream().filter(it -> !before.contains(it)).map("  + "::concat))
        .map(it -> Secrets.hidden(it) + "\n")
        .collect(Collectors.joining());
  }

  /** The members have already changed, so a failure is only a warning. */
  void run(AgentClient agents, PrintWriter err) {
    if (after.equals(before)) {
      return;
    }
    try {
      var current = TargetCluster.settings(agents, List.of());
      if (!lines(current).equals(before)) {
        throw new CliFailure("it was changed concurrently");
      }
      var reply =
          agents.configure(
              MergePatch.apply(current, Map.of("postgresql", Map.of("pg_hba", after))),
              SettingsChange.version(current));
      if (reply.status() != 200) {
        throw new CliFailure(reply.text());
      }
    } catch (CliFailure e) {
      err.printf(
          "warning: could not change postgresql.pg_hba: %s%nMake these changes with `matriarch"
              + " edit-config`:%n%s",
          e.getMessage(), difference());
    }
  }
}
