/**
 * Mutation tests for chaos: each planted bug breaks one rule in a copy of the sources, and chaos
 * must detect it in the clients' history. The bugs are patches, so the product has no switch that
 * weakens it.
 *
 * <p>{@link dev.matriarch.multijvm.planted.PlantedBug} is a file in {@code planted-bugs}, and
 * {@link dev.matriarch.multijvm.planted.Planted} is the main class.
 */
@NullMarked
package dev.matriarch.multijvm.planted;

import org.jspecify.annotations.NullMarked;
