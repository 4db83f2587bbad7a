/** The commands {@code pause}, {@code resume} and {@code maintenance}. */
@NullMarked
package dev.matriarch.app.cli.pause;

import org.jspecify.annotations.NullMarked;
