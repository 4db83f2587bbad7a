/** Decides when the operator's callback scripts run. */
@NullMarked
package dev.matriarch.protocol.callback;

import org.jspecify.annotations.NullMarked;
