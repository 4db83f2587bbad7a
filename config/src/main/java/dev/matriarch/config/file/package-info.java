/** Access to files that is safe for root. */
@NullMarked
package dev.matriarch.config.file;

import org.jspecify.annotations.NullMarked;
