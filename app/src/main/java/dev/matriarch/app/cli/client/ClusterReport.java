package dev.matriarch.app.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.status.MemberStatus;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.stream.StreamSupport;

/**
 * The response of {@code GET /cluster}.
 *
 * @param systemId PostgreSQL's system identifier; absent until the cluster is initialized
 * @param ifLeaderLost a sentence on which member would take over and what would be lost; absent
 *     without a leader, or from an older agent
 * @param conditions an array, causes first; missing from an older agent and from Patroni
 * @param verifiesServers whether {@code security.verify_servers} is on
 */
public record ClusterReport(
    String scope,
    Optional<String> systemId,
    List<Member> members,
    boolean paused,
    Optional<PlannedSwitchover> switchover,
    Optional<String> ifLeaderLost,
    JsonNode conditions,
    boolean verifiesServers) {

  /**
   * One member.
   *
   * @param json the whole entry, for the columns that show it as it is
   */
  public record Member(ObjectNode json) {
    public String name() {
      return text("name");
    }

    public String role() {
      return text("role");
    }

    public String state() {
      return text("state");
    }

    public boolean leads() {
      return role().equals("leader") || role().equals("standby_leader");
    }

    public boolean isSynchronous() {
      return role().equals("sync_standby") || role().equals("quorum_standby");
    }

    public boolean isUnreachable() {
      return state().equals(UNREACHABLE);
    }

    /** Whether the member votes but has no PostgreSQL. */
    public boolean isWitness() {
      return !isUnreachable() && !json.has("host");
    }

    public boolean mayBePromoted() {
      return !leads() && !isWitness() && !json.path("tags").path("nofailover").asBoolean();
    }

    /**
     * The address of the member's REST API.
     *
     * @throws CliFailure if the member is reported as unreachable
     */
    public URI agent() {
      if (isUnreachable()) {
        throw new CliFailure(name() + " is unreachable. Check that its agent is running.");
      }
      return Connection.address(text("api_url"));
    }

    /** The member that it streams from or, if that is not known, the one that its tags name. */
    public Optional<String> source() {
      return ClusterReport.name(json, "upstream")
          .or(() -> ClusterReport.name(json.path("tags"), "replicatefrom"));
    }

    /** Whether it is a delayed replica, or replays only the WAL archive. */
    public boolean lagsOnPurpose() {
      return json.path("tags").has(Tags.DELAY) || json.path("tags").path("nostream").asBoolean();
    }

    public boolean replicates() {
      return ClusterReport.replicates(state(), json.path("tags"))
          || (leads() && state().equals(MemberStatus.FROM_ARCHIVE));
    }

    public String text(String key) {
      return json.path(key).asText("");
    }
  }

  /** Whether a replica in this state is streaming, or is intentionally not streaming. */
  public static boolean replicates(String state, JsonNode tags) {
    return state.equals("streaming")
        || state.equals(MemberStatus.WAITING)
        || (state.equals(MemberStatus.FROM_ARCHIVE) && tags.path("nostream").asBoolean());
  }

  /**
   * With the members of one site only.
   *
   * @throws CliFailure if it has none
   */
  public ClusterReport onSite(String site) {
    var there = members.stream().filter(it -> it.text("site").equals(site)).toList();
    if (there.isEmpty()) {
      var sites =
          members.stream()
              .flatMap(it -> name(it.json(), "site").stream())
              .distinct()
              .sorted()
              .toList();
      throw new CliFailure(
          "no member is on site \"%s\". %s"
              .formatted(
                  site,
                  sites.isEmpty()
                      ? "Set site in the members' configuration files."
                      : "Sites: " + String.join(", ", sites) + "."));
    }
    return new ClusterReport(
        scope, systemId, there, paused, switchover, ifLeaderLost, conditions, verifiesServers);
  }

  public Optional<Member> leader() {
    return members.stream().filter(Member::leads).findFirst();
  }

  public Optional<Member> member(String name) {
    return members.stream().filter(it -> it.name().equals(name)).findFirst();
  }

  /** The REST API's state for an unreachable member. */
  static final String UNREACHABLE = "not heard";

  /** A scheduled switchover. */
  public record PlannedSwitchover(String at, Optional<String> from, Optional<String> to) {}

  static ClusterReport parse(JsonNode cluster, Optional<String> systemId) {
    var members =
        StreamSupport.stream(cluster.path("members").spliterator(), false)
            .filter(ObjectNode.class::isInstance)
            .map(member -> new Member((ObjectNode) member))
            .toList();
    var planned = cluster.path("scheduled_switchover");
    return new ClusterReport(
        cluster.path("scope").asText(""),
        systemId.or(() -> name(cluster, "system_identifier")),
        members,
        cluster.path("pause").asBoolean(),
        planned.isObject()
            ? Optional.of(
                new PlannedSwitchover(
                    planned.path("at").asText(""), name(planned, "from"), name(planned, "to")))
            : Optional.empty(),
        name(cluster.path("if_leader_lost"), "text"),
        cluster.path("conditions"),
        cluster.has("sslmode"));
  }

  private static Optional<String> name(JsonNode planned, String key) {
    return Optional.of(planned.path(key).asText("")).filter(name -> !name.isEmpty());
  }
}
