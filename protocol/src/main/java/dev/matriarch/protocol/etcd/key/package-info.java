/** The keys of a cluster in etcd, in Patroni's layout, and the transactions on them. */
@NullMarked
package dev.matriarch.protocol.etcd.key;

import org.jspecify.annotations.NullMarked;
