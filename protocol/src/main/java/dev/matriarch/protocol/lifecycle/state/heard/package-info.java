/** What the election and the other members report to this node. */
@NullMarked
package dev.matriarch.protocol.lifecycle.state.heard;

import org.jspecify.annotations.NullMarked;
