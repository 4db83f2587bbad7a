/**
 * The last check before an operation that could lose a commit. {@link
 * dev.matriarch.protocol.gate.SafetyGate} has the rules; this package imports only values.
 */
@NullMarked
package dev.matriarch.protocol.gate;

import org.jspecify.annotations.NullMarked;
