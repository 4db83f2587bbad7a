/** Rules of the election that can be switched off, to see that walks notice. */
@NullMarked
package dev.matriarch.simulator.mutation;

import org.jspecify.annotations.NullMarked;
