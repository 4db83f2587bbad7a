/**
 * Injects and heals each kind of fault.
 *
 * <p>{@link dev.matriarch.multijvm.fault.schedule.Schedule} depends on neither the cluster nor the
 * clock, so a seed always gives the same faults. {@link dev.matriarch.multijvm.fault.Injector}
 * resolves each fault's target when it is injected.
 */
@NullMarked
package dev.matriarch.multijvm.fault;

import org.jspecify.annotations.NullMarked;
