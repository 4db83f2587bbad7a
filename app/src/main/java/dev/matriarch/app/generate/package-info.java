/** Generates an initial configuration, from the sample or from a running server. */
@NullMarked
package dev.matriarch.app.generate;

import org.jspecify.annotations.NullMarked;
