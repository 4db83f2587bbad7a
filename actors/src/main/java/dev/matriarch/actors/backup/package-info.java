/** Runs pgBackRest on the leader: checks the repository and the archiver, and takes backups. */
@NullMarked
package dev.matriarch.actors.backup;

import org.jspecify.annotations.NullMarked;
