/**
 * Leadership through etcd, compatible with Patroni. "Store" in a name means etcd. Start with {@link
 * dev.matriarch.protocol.etcd.EtcdMachine}.
 */
@NullMarked
package dev.matriarch.protocol.etcd;

import org.jspecify.annotations.NullMarked;
