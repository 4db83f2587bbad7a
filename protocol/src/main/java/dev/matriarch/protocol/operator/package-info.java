/** Validation of operator requests, and the replies to them. */
@NullMarked
package dev.matriarch.protocol.operator;

import org.jspecify.annotations.NullMarked;
