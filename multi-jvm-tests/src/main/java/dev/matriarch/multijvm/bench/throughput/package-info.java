/** The scenario {@code throughput}: how soon an application is fast again on a new primary. */
@NullMarked
package dev.matriarch.multijvm.bench.throughput;

import org.jspecify.annotations.NullMarked;
