/** A client of etcd that needs nothing but its JSON gateway. */
@NullMarked
package dev.matriarch.persistence.etcd.client;

import org.jspecify.annotations.NullMarked;
