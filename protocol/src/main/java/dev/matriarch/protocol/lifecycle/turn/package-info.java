/** One step of the node machine: the state that its rules change, and its invariants. */
@NullMarked
package dev.matriarch.protocol.lifecycle.turn;

import org.jspecify.annotations.NullMarked;
