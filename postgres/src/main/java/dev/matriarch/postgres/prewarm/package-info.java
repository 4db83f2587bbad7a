/** Lists the blocks that a leader has in memory, and keeps them in a standby's page cache. */
@NullMarked
package dev.matriarch.postgres.prewarm;

import org.jspecify.annotations.NullMarked;
