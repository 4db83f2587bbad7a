/** The coverage and the results of simulation runs. */
@NullMarked
package dev.matriarch.simulator.mark;

import org.jspecify.annotations.NullMarked;
