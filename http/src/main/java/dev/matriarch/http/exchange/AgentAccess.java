package dev.matriarch.http.exchange;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.actors.etcd.FailsafeEndpoint;
import dev.matriarch.actors.event.EventLog;
import dev.matriarch.protocol.etcd.state.EtcdFacts;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.OperatorRequest;
import dev.matriarch.protocol.password.RotationRequest;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.server.Progress;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The REST API's access to the agent. Request threads call these functions, so none may block.
 *
 * @param views the latest view of this member; empty during startup
 * @param clock the time since the host's boot, as in {@link NodeView#leaseUntil}
 * @param progress queries the local standby's current WAL positions; empty if that fails
 * @param dynamic the dynamic configuration in effect
 * @param operator executes a request, which may take minutes
 * @param reload triggers a reload of the configuration file
 * @param restart restarts the agent; completes just before that, or with the reason for refusing
 * @param store the link to the etcd election; empty with the built-in election
 * @param certificates the expiry of each loaded certificate, by its configuration key
 * @param doctor checks this host, which takes a few seconds
 * @param rotate rotates passwords
 * @param certificateRequests executes the body of {@code POST /certificates}
 */
public record AgentAccess(
    Identity identity,
    Supplier<Optional<NodeView>> views,
    Supplier<Duration> clock,
    Supplier<CompletionStage<Optional<Progress>>> progress,
    Supplier<DynamicSettings> dynamic,
    Function<OperatorRequest, CompletionStage<OperatorAnswer>> operator,
    Runnable reload,
    Supplier<CompletionStage<OperatorAnswer>> restart,
    Optional<FailsafeEndpoint> store,
    Supplier<Map<String, Instant>> certificates,
    Supplier<CompletionStage<Answer>> doctor,
    Function<RotationRequest, CompletionStage<OperatorAnswer>> rotate,
    Function<JsonNode, CompletionStage<Answer>> certificateRequests,
    EventLog events) {

  /** The etcd-related status that other members query; empty with the built-in election. */
  public Optional<EtcdFacts> storeFacts() {
    return store.flatMap(FailsafeEndpoint::facts);
  }
}
