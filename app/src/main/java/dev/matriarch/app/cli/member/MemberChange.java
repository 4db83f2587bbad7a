package dev.matriarch.app.cli.member;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.app.cli.client.AgentClient;
import dev.matriarch.app.cli.client.CliFailure;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.operator.request.MemberRequest.Kind;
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

  private static final Duration RETRY = Duration.ofMillis(500);

  /**
   * Returns the members as they would be, and changes nothing.
   *
   * @throws CliFailure if the leader would refuse
   */
  SortedMap<String, Endpoint> check() {
    try {
      return new ObjectMapper()
          .readValue(send(true, STOP_NOTICED), new TypeReference<TreeMap<String, Endpoint>>() {});
    } catch (JsonProcessingException _) {
      throw new CliFailure(
          "the leader's response is not a list of members. Check that the address is that of an"
              + " agent.");
    }
  }

  void apply() {
    var _ = send(false, SETTLED);
  }

  private String send(boolean dryRun, Duration patience) {
    var leader =
        agents
            .cluster()
            .leader()
            .orElseThrow(() ->
                new CliFailure(
                    "could not change the members: the cluster has no leader. Check `matriarch"
                        + " list`."));
    var body =
        new HashMap<String, Object>(
            Map.of("action", kind.word(), "member", member, "dry_run", dryRun));
    address.ifPresent(it -> body.put("address", it.format()));
    var deadline = System.nanoTime() + patience.toNanos();
    var reply = agents.post(leader, "/members", body);
    while (reply.status() == 409 && System.nanoTime() < deadline) {
      LockSupport.parkNanos(RETRY.toNanos());
      reply = agents.post(leader, "/members", body);
    }
    return switch (reply.status()) {
      case 200 -> reply.text();
      case 401 ->
          throw new CliFailure(
              "%s rejected the login. Check restapi.authentication, and that you may read the configuration file."
                  .formatted(leader.name()));
      case 501 ->
          throw new CliFailure(
              "%s runs an older version of Matriarch. Upgrade all agents first."
                  .formatted(leader.name()));
      default -> throw new CliFailure(reply.text());
    };
  }
}
