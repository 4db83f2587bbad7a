/** Judges the backups and the WAL archive of a pgBackRest stanza. */
@NullMarked
package dev.matriarch.protocol.backup;

import org.jspecify.annotations.NullMarked;
