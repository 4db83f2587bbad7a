/** Where a standby gets its WAL, and what happens if it cannot follow. */
@NullMarked
package dev.matriarch.protocol.lifecycle.standby;

import org.jspecify.annotations.NullMarked;
