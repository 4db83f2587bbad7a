/** The state, inputs and effects of the etcd protocol. */
@NullMarked
package dev.matriarch.protocol.store.state;

import org.jspecify.annotations.NullMarked;
