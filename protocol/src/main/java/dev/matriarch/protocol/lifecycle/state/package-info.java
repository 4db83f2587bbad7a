/** The state of the node machine, its inputs and its effects. */
@NullMarked
package dev.matriarch.protocol.lifecycle.state;

import org.jspecify.annotations.NullMarked;
