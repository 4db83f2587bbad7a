/** {@code simulate}: the simulator of the election as a command. */
@NullMarked
package dev.matriarch.app.simulate;

import org.jspecify.annotations.NullMarked;
