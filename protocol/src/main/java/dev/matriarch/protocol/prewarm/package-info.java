/** When standbys read the leader's hot data into their page cache. */
@NullMarked
package dev.matriarch.protocol.prewarm;

import org.jspecify.annotations.NullMarked;
