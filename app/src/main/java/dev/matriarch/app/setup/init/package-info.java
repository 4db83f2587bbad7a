/** {@code init}: writes the files of a new cluster. */
@NullMarked
package dev.matriarch.app.setup.init;

import org.jspecify.annotations.NullMarked;
