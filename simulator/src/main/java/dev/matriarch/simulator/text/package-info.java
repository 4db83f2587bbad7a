/** States and records in words. */
@NullMarked
package dev.matriarch.simulator.text;

import org.jspecify.annotations.NullMarked;
