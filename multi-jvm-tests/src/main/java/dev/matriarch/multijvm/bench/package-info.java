/**
 * The failover benchmark: it injects one fault at a time into a cluster on a virtual network, and
 * measures what clients see.
 *
 * <p>{@link dev.matriarch.multijvm.bench.Round} performs one run, and {@link
 * dev.matriarch.multijvm.bench.result.Goals} has the targets.
 */
@NullMarked
package dev.matriarch.multijvm.bench;

import org.jspecify.annotations.NullMarked;
