/** Takes and expires backups on the leader, and watches the repository and the archiver. */
@NullMarked
package dev.matriarch.backup.job;

import org.jspecify.annotations.NullMarked;
