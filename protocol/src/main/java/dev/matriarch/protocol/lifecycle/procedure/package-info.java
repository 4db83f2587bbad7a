/** The node's part in restores and major upgrades. */
@NullMarked
package dev.matriarch.protocol.lifecycle.procedure;

import org.jspecify.annotations.NullMarked;
