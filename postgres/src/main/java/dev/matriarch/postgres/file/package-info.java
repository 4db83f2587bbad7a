/** Small files that survive a crash. */
@NullMarked
package dev.matriarch.postgres.file;

import org.jspecify.annotations.NullMarked;
