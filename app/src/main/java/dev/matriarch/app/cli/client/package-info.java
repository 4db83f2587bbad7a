/** Asks the agents. */
@NullMarked
package dev.matriarch.app.cli.client;

import org.jspecify.annotations.NullMarked;
