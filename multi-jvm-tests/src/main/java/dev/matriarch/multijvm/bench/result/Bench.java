package dev.matriarch.multijvm.bench.result;

import dev.matriarch.multijvm.cluster.Mode;
import java.time.Duration;
import java.util.Optional;

/**
 * What all runs of one call have in common.
 *
 * @param freeze how long an agent stays frozen
 * @param soak how long pgbench works
 * @param scale of pgbench's tables
 * @param writers that go to where rows are taken
 * @param quiet how long {@link dev.matriarch.multijvm.os.Processors#workMs} may take when a run
 *     begins
 * @param newClusters whether each run gets a new cluster
 */
public record Bench(
    Mode mode,
    int nodes,
    Duration freeze,
    Duration soak,
    int scale,
    int writers,
    Optional<Integer> quiet,
    Timeouts timeouts,
    boolean newClusters) {}
