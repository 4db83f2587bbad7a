/**
 * The scenario {@code busy}: disturbances that break nothing and must not cause a failover, applied
 * to Matriarch and to Patroni. {@link dev.matriarch.multijvm.bench.busy.BusyBench} runs it.
 */
@NullMarked
package dev.matriarch.multijvm.bench.busy;

import org.jspecify.annotations.NullMarked;
