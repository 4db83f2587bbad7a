/** {@code matriarch top}: the cluster live in a terminal. */
@NullMarked
package dev.matriarch.app.cli.top;

import org.jspecify.annotations.NullMarked;
