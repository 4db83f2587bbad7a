/**
 * Runs small applications with real drivers and their default settings, and reports what they
 * experience. Their sources are in {@code deploy/lib/drivers}.
 */
@NullMarked
package dev.matriarch.multijvm.drivers;

import org.jspecify.annotations.NullMarked;
