/** Decides which replication slots each node creates, advances and drops. */
@NullMarked
package dev.matriarch.protocol.slot;

import org.jspecify.annotations.NullMarked;
