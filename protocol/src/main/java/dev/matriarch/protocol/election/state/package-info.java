/** The state, inputs, messages and effects of the election machine. */
@NullMarked
package dev.matriarch.protocol.election.state;

import org.jspecify.annotations.NullMarked;
