/** Formats states and records for traces. */
@NullMarked
package dev.matriarch.simulator.text;

import org.jspecify.annotations.NullMarked;
