/** The node machine: every decision about the local PostgreSQL, as a pure step function. */
@NullMarked
package dev.matriarch.protocol.lifecycle;

import org.jspecify.annotations.NullMarked;
