/** Which dangerous situations a walk has reached, and how it went. */
@NullMarked
package dev.matriarch.simulator.mark;

import org.jspecify.annotations.NullMarked;
