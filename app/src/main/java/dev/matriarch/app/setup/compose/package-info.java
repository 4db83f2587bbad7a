/** The cluster as a Compose project. */
@NullMarked
package dev.matriarch.app.setup.compose;

import org.jspecify.annotations.NullMarked;
