/** Reading and writing files safely: across a crash, and as root. */
@NullMarked
package dev.matriarch.config.file;

import org.jspecify.annotations.NullMarked;
