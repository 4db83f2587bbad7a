/** What a simulated world begins with, drawn from its seed. */
@NullMarked
package dev.matriarch.simulator.stage;

import org.jspecify.annotations.NullMarked;
