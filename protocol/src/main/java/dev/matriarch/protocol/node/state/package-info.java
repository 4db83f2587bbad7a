/** The inputs and results of the HA policy: goals, views, decisions and operations. */
@NullMarked
package dev.matriarch.protocol.node.state;

import org.jspecify.annotations.NullMarked;
