/** Reads and checks an agent's configuration and certificates, for the agent and for commands. */
@NullMarked
package dev.matriarch.app.configuration;

import org.jspecify.annotations.NullMarked;
