/** Prints what the agents said. */
@NullMarked
package dev.matriarch.app.cli.table;

import org.jspecify.annotations.NullMarked;
