/** The state, inputs and effects of the etcd protocol. */
@NullMarked
package dev.matriarch.protocol.etcd.state;

import org.jspecify.annotations.NullMarked;
