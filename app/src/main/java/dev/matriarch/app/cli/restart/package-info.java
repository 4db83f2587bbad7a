/** Selects members, restarts them, and waits for a restart or reinitialization to complete. */
@NullMarked
package dev.matriarch.app.cli.restart;

import org.jspecify.annotations.NullMarked;
