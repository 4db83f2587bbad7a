/** The scenario {@code footprint}: what a small and a large site cost every day. */
@NullMarked
package dev.matriarch.multijvm.bench.footprint;

import org.jspecify.annotations.NullMarked;
