/** The keys of a cluster in etcd, in Patroni's layout, and the transactions on them. */
@NullMarked
package dev.matriarch.protocol.store.key;

import org.jspecify.annotations.NullMarked;
