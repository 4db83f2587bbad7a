/**
 * The clients of a chaos run. Each has one operation in flight, and records it in a {@link
 * dev.matriarch.multijvm.history.History}. {@link dev.matriarch.multijvm.workload.Workloads} starts
 * and stops them.
 */
@NullMarked
package dev.matriarch.multijvm.workload;

import org.jspecify.annotations.NullMarked;
