/** What a member reports about etcd. */
@NullMarked
package dev.matriarch.protocol.status.etcd;

import org.jspecify.annotations.NullMarked;
