/** Builds a new cluster from nothing but a pgBackRest repository and its keys. */
@NullMarked
package dev.matriarch.backup.recovery;

import org.jspecify.annotations.NullMarked;
