/** Running other programs. */
@NullMarked
package dev.matriarch.config.program;

import org.jspecify.annotations.NullMarked;
