/** What a primary does for its standbys: the synchronous set and the slots. */
@NullMarked
package dev.matriarch.protocol.lifecycle.sync;

import org.jspecify.annotations.NullMarked;
