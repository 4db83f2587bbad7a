/**
 * The benchmark: a cluster at a switch, one fault at a time, and what clients see of it.
 *
 * <p>{@link dev.matriarch.multijvm.bench.Round} makes one run, and {@link
 * dev.matriarch.multijvm.bench.result.Goals} says what its figures should be.
 */
@NullMarked
package dev.matriarch.multijvm.bench;

import org.jspecify.annotations.NullMarked;
