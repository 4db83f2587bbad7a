package dev.matriarch.app.cli.member;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.operator.request.MemberRequest.Kind;
import dev.matriarch.protocol.response.ClusterReport;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;

/** One request to {@code POST /members} of the leader. */
record MemberChange(AgentClient agents, Kind kind, String member, Optional<Endpoint> address) {
  /** The leader needs a few seconds to notice that an agent has stopped. */
  private static final Duration STOP_NOTICED = Duration.ofSeconds(5);

  /** A stopped member has to leave the synchronous set first. */
  private static final Duration SETTLED = Duration.ofSeconds(30);

  /** In etcd, a stopped agent stays registered for the ttl, by default 30 s. */
  private static final Duration UNREGISTERED = Duration.ofSeconds(35);

  private static final Duration RETRY = Duration.ofMillis(500);

  /** Whether the leader's lease is in etcd; only then does its status have this field. */
  static boolean usesEtcd(AgentClient agents) {
    return agents.status(leader(agents)).filter(it -> !it.matriarch().isEmpty()).isPresent();
  }

  private static ClusterReport.Member leader(AgentClient agents) {
    return agents
        .cluster()
        .leader()
        .orElseThrow(() ->
            new CliFailure(
                "could not change the members: the cluster has no leader. Check `matriarch"
                    + " list`."));
  }

  /**
   * Returns the members as they would be, and changes nothing. For a repeated removal they include
   * the removed member, at its last address.
   *
   * @throws CliFailure if the leader would refuse
   */
  SortedMap<String, Endpoint> check() {
    try {
      return PlainJson.MAPPER.readValue(
          send(true, STOP_NOTICED), new TypeReference<TreeMap<String, Endpoint>>() {});
    } catch (JsonProcessingException _) {
      throw new CliFailure(
          "the leader's response is not a list of members. Check that the address is that of an"
              + " agent.");
    }
  }

  /**
   * The host at which the cluster expects the member now.
   *
   * @throws CliFailure if it is not known, or the member could not be replaced
   */
  String currentHost() {
    var members = new MemberChange(agents, Kind.REPLACE, member, Optional.empty()).check();
    return Optional.ofNullable(members.get(member))
        .orElseThrow(() -> new CliFailure("the leader knows no address of %s.".formatted(member)))
        .host();
  }

  void apply() {
    var _ = send(false, SETTLED);
  }

  private boolean mayPass(Duration waited, Duration patience) {
    return waited.compareTo(patience) < 0
        || (waited.compareTo(UNREGISTERED) < 0
            && agents.cluster().member(member).flatMap(agents::status).isEmpty());
  }

  private String send(boolean dryRun, Duration patience) {
    var leader = leader(agents);
    var body =
        new HashMap<String, Object>(
            Map.of("action", kind.word(), "member", member, "dry_run", dryRun));
    address.ifPresent(it -> body.put("address", it.format()));
    var start = System.nanoTime();
    var reply = agents.post(leader, "/members", body);
    while (reply.status() == 409
        && mayPass(Duration.ofNanos(System.nanoTime() - start), patience)) {
      LockSupport.parkNanos(RETRY.toNanos());
      reply = agents.post(leader, "/members", body);
    }
    return switch (reply.status()) {
      case 200 -> reply.text();
      case 401 ->
          throw new CliFailure(
              "%s rejected the login. Check restapi.authentication, and that you may read the configuration file."
                  .formatted(leader.name()));

      default -> throw new CliFailure(reply.text());
    };
  }
}
