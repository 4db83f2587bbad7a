/** Operators' requests: a switchover, a restart, and the shutdown of the agent. */
@NullMarked
package dev.matriarch.protocol.lifecycle.request;

import org.jspecify.annotations.NullMarked;
