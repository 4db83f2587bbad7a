/** Limits the connections to the agent port that have not authenticated yet. */
@NullMarked
package dev.matriarch.actors.port;

import org.jspecify.annotations.NullMarked;
