/**
 * The scenario {@code clients}: what applications notice of planned work and of a dead host, on
 * each route to the primary. {@link dev.matriarch.multijvm.bench.clients.ClientsBench} runs it.
 */
@NullMarked
package dev.matriarch.multijvm.bench.clients;

import org.jspecify.annotations.NullMarked;
