/**
 * Replays the WAL archive on a copy of a backup, for every command that recovers from the
 * repository.
 */
@NullMarked
package dev.matriarch.backup.replay;

import org.jspecify.annotations.NullMarked;
