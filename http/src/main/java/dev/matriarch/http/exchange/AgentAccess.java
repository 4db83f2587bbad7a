package dev.matriarch.http.exchange;

import dev.matriarch.actors.store.FailsafeEndpoint;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.OperatorRequest;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.Progress;
import dev.matriarch.protocol.store.state.StoreFacts;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Where the answers come from. All of it is called by the threads that answer, so it must return at
 * once.
 *
 * @param views the newest picture of this node; empty until there is one
 * @param clock of the host since boot, as in {@link NodeView#leaseUntil}
 * @param progress how far this node's standby is right now, which takes a moment; empty: it does
 *     not say
 * @param dynamic the dynamic configuration in force
 * @param operator carries a request out; its answer comes within minutes
 * @param reload has the member's file read again
 * @param restart restarts the agent; answers just before that, or with the reason why not
 * @param store what speaks to the store that keeps the lease; empty: the members elect their leader
 * @param certificates when the loaded certificates expire, by the key that names their file
 * @param doctor checks this host, which takes some seconds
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
    Supplier<CompletionStage<Answer>> doctor) {

  /** What others may ask of a node whose lease a store keeps. */
  public Optional<StoreFacts> storeFacts() {
    return store.flatMap(FailsafeEndpoint::facts);
  }
}
