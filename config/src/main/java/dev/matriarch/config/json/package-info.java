/** The JSON mapper that the modules share. */
@NullMarked
package dev.matriarch.config.json;

import org.jspecify.annotations.NullMarked;
