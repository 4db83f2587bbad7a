/**
 * The durable consensus state: ballots, the cluster record and the voter state. The component names
 * of stored records are keys in files and messages, and must not change.
 */
@NullMarked
package dev.matriarch.protocol.record;

import org.jspecify.annotations.NullMarked;
