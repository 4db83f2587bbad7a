/** What the entry point of the container image does before it starts the agent. */
@NullMarked
package dev.matriarch.app.container;

import org.jspecify.annotations.NullMarked;
