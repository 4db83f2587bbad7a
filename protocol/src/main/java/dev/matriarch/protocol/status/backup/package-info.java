/** What a member reports about backups and the WAL archive. */
@NullMarked
package dev.matriarch.protocol.status.backup;

import org.jspecify.annotations.NullMarked;
