/** Whether the local primary commits, and for which standbys its commits wait. */
@NullMarked
package dev.matriarch.protocol.lifecycle.state.commit;

import org.jspecify.annotations.NullMarked;
