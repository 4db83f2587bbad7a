package dev.matriarch.multijvm.bench.result;

import dev.matriarch.multijvm.cluster.Mode;
import java.time.Duration;
import java.util.Optional;

/**
 * The parameters of all runs of one invocation.
 *
 * @param freeze how long an agent stays frozen
 * @param soak how long pgbench runs
 * @param scale pgbench's scale factor
 * @param writers the number of writers that follow the primary
 * @param quiet the highest {@link dev.matriarch.multijvm.os.Processors#workMs} at which a run may
 *     begin
 * @param newClusters whether each run gets a new cluster
 */
public record Bench(
    Mode mode,
    int nodes,
    Duration freeze,
    Duration soak,
    int scale,
    int writers,
    int idleSessions,
    Optional<Integer> quiet,
    Timeouts timeouts,
    boolean newClusters) {}
