/** Migrates a running cluster from etcd to the built-in election. */
@NullMarked
package dev.matriarch.protocol.etcd.leaving;

import org.jspecify.annotations.NullMarked;
