/**
 * Leadership through etcd, compatible with Patroni. "Store" in a name means etcd. Start with {@link
 * dev.matriarch.protocol.store.StoreMachine}.
 */
@NullMarked
package dev.matriarch.protocol.store;

import org.jspecify.annotations.NullMarked;
