/** Setting up a secured cluster: a package for each command, and three that they share. */
@NullMarked
package dev.matriarch.app.setup;

import org.jspecify.annotations.NullMarked;
