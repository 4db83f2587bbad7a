/** Setting up a secured cluster: {@code init}, {@code install} and {@code certificate}. */
@NullMarked
package dev.matriarch.app.setup;

import org.jspecify.annotations.NullMarked;
