/** The agent's process: its startup, signals, reloads and shutdown. */
@NullMarked
package dev.matriarch.app.agent;

import org.jspecify.annotations.NullMarked;
