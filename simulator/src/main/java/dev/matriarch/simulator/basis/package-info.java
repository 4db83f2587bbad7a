/** What every simulated world is made of: time, clocks, chance, logs and guardians. */
@NullMarked
package dev.matriarch.simulator.basis;

import org.jspecify.annotations.NullMarked;
