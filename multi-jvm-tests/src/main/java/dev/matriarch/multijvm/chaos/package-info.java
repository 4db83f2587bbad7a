/**
 * Chaos tests: faults are injected into a real cluster under client load. Afterwards the clients'
 * history is checked for consistency, and the hosts for leaks.
 *
 * <p>{@link dev.matriarch.multijvm.chaos.ChaosRun} is one run. {@link
 * dev.matriarch.multijvm.chaos.RoundRun} injects faults, heals them, and waits for recovery within
 * the {@link dev.matriarch.multijvm.chaos.Bounds}. {@link dev.matriarch.multijvm.report.Report}
 * writes the results.
 */
@NullMarked
package dev.matriarch.multijvm.chaos;

import org.jspecify.annotations.NullMarked;
