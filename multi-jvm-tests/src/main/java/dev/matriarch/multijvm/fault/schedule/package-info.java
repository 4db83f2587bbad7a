/** The kinds of fault, and their schedule for a seed. */
@NullMarked
package dev.matriarch.multijvm.fault.schedule;

import org.jspecify.annotations.NullMarked;
